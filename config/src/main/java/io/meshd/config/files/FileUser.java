package io.meshd.config.files;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import java.io.IOException;

/**
 * Lets root access files with the rights of another user, as file servers do. The kernel then refuses whatever that
 * user may not do, so no link and no replaced file can lead root to the files of others.
 */
final class FileUser {
    /** No user has this ID, so the call only returns the present one. */
    private static final int NOBODY = -1;

    private FileUser() {}

    /** The system calls, see setfsuid(2). They change only the calling thread, and report no errors. */
    private static final class Calls {
        static {
            Native.register(Calls.class, NativeLibrary.getProcess());
        }

        private Calls() {}

        static native int setfsuid(int uid);

        static native int setfsgid(int gid);
    }

    /** Accesses files. */
    interface Work<T> {
        T run() throws IOException;
    }

    /**
     * Does the work as this user. It must load no classes of meshd, because the user may have no access to them. New
     * files belong to the user.
     */
    static <T> T as(Owner user, Work<T> work) throws IOException {
        if (user.isRoot()) {
            return work.run();
        }
        int formerGroup;
        try {
            formerGroup = Calls.setfsgid(user.gid());
        } catch (LinkageError e) {
            throw (IOException) new FileException(
                    "without native access, root cannot safely write the files of the user " + user.uid()
                            + ": run the command as that user")
                    .initCause(e);
        }
        int former = Calls.setfsuid(user.uid());
        try {
            if (Calls.setfsuid(NOBODY) != user.uid()) {
                throw new IOException("this process may not act as the user " + user.uid());
            }
            return work.run();
        } finally {
            int _ = Calls.setfsuid(former);
            int _ = Calls.setfsgid(formerGroup);
        }
    }
}

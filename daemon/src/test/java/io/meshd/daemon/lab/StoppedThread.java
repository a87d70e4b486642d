package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Stops one thread of another process by ptrace(2) while the others continue, as a defect could do. Only the thread
 * that stopped it can release it.
 */
public final class StoppedThread implements AutoCloseable {
    private static final int PTRACE_SEIZE = 0x4206;
    private static final int PTRACE_INTERRUPT = 0x4207;
    private static final int PTRACE_DETACH = 17;
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final int thread;

    private StoppedThread(int thread) {
        this.thread = thread;
    }

    private static final class Libc {
        static {
            Native.register(Libc.class, NativeLibrary.getProcess());
        }

        static native long ptrace(long request, int pid, long address, long data);
    }

    /**
     * Stops the thread of this name while it waits in a system call. If it were stopped in Java code, the next garbage
     * collection would wait for it, and all other threads would wait for that.
     */
    public static StoppedThread of(long pid, String name) throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
            for (Path each : threads.toList()) {
                if (Files.readString(each.resolve("comm")).strip().equals(name)) {
                    StoppedThread stopped = new StoppedThread(Integer.parseInt(each.getFileName().toString()));
                    Waits.await(LIMIT, () -> stopped.stopIfWaiting(each));
                    return stopped;
                }
            }
        }
        throw new IOException("process " + pid + " has no thread " + name);
    }

    private void stopIfWaiting(Path task) throws IOException {
        assertThat(Files.readString(task.resolve("stat"))).as("asleep").contains(") S ");
        request(PTRACE_SEIZE);
        request(PTRACE_INTERRUPT);
        Waits.await(LIMIT, () -> assertThat(Files.readString(task.resolve("stat"))).as("stopped").contains(") t "));
        String call = Files.readString(task.resolve("syscall"));
        if (call.startsWith("-1")) {
            close();
            throw new AssertionError("the thread is in no system call: " + call);
        }
    }

    private void request(int request) throws IOException {
        if (Libc.ptrace(request, thread, 0, 0) < 0) {
            throw new IOException("ptrace " + List.of(request, thread) + ": errno " + Native.getLastError());
        }
    }

    /** Lets the thread continue. */
    @Override
    public void close() throws IOException {
        request(PTRACE_DETACH);
    }
}

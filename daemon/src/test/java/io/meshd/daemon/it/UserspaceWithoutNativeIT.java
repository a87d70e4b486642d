package io.meshd.daemon.it;

import io.meshd.daemon.lab.JdkAlone;
import java.io.IOException;
import java.nio.file.Path;

/** The same user and programs, in a JVM that denies native access. */
@NeedsLab
class UserspaceWithoutNativeIT extends UserspaceIT {
    @Override
    Path launcher(Path folder) throws IOException {
        return JdkAlone.launcher(folder.resolve("jdk"), false);
    }
}

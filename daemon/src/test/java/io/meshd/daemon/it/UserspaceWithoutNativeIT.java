package io.meshd.daemon.it;

import io.meshd.daemon.lab.JdkAlone;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** The same user and programs, in a JVM that denies native access. */
@NeedsLab
@Tag("nightly")
class UserspaceWithoutNativeIT extends UserspaceIT {
    @Override
    Path launcher(Path folder) throws IOException {
        return JdkAlone.launcher(folder.resolve("jdk"), false);
    }
}

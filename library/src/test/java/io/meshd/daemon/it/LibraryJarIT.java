package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** What the library's jars bring into a program. */
class LibraryJarIT {

    private static final String JAR = System.getProperty("meshd.library");
    private static final Path PROGRAM = Path.of("../daemon/target/dist/lib");

    private static List<String> files(String jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar)) {
            return zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
        }
    }

    @Test
    void theJarHasNoNameThatAnotherLibraryCouldHave() throws IOException {
        assertThat(files(JAR)).filteredOn(name -> !name.matches(
                "io/meshd/.*\\.(class|properties)|META-INF/(licences/|services/io\\.meshd\\.|native/libio_meshd_).*"))
                .isSubsetOf("module-info.class", "META-INF/MANIFEST.MF");
    }

    @Test
    void sourcesAndJavadocAreBesideIt() throws IOException {
        assertThat(files(JAR.replaceFirst("\\.jar$", "-sources.jar"))).contains("io/meshd/library/MeshHost.java");
        assertThat(files(JAR.replaceFirst("\\.jar$", "-javadoc.jar"))).contains("io/meshd/library/MeshHost.html");
    }

    @Test
    void theJarsOfTheProgramResolveAsModulesAndProvideNoLogging() {
        ModuleFinder jars = ModuleFinder.of(PROGRAM);
        Set<String> names = jars.findAll().stream().map(jar -> jar.descriptor().name()).collect(Collectors.toSet());

        Configuration resolved = Configuration.empty().resolve(jars, ModuleFinder.ofSystem(), names);

        assertThat(resolved.modules()).filteredOn(module -> names.contains(module.name()))
                .flatMap(module -> module.reference().descriptor().provides()).map(String::valueOf)
                .noneMatch(service -> service.contains("slf4j"));
    }
}

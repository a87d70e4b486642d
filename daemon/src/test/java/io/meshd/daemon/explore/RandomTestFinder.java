package io.meshd.daemon.explore;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ClassSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** Finds the unit tests whose classes use {@link TestSeeds}, also through others, and the fuzzers. No list can miss one. */
final class RandomTestFinder {
    private final Map<String, String> modules = new TreeMap<>();
    private final Map<String, Set<String>> users = new HashMap<>();

    /** Reads the compiled tests of a module, which must be on the class path. */
    void read(String module, Path classes) throws IOException {
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(one -> one.toString().endsWith(".class")).toList()) {
                ClassModel model = ClassFile.of().parse(file);
                String user = name(model.thisClass());
                modules.put(user, module);
                for (PoolEntry entry : model.constantPool()) {
                    if (entry instanceof ClassEntry used) {
                        users.computeIfAbsent(name(used), _ -> new HashSet<>()).add(user);
                    }
                }
            }
        }
    }

    private static String name(ClassEntry entry) {
        return entry.asInternalName().replace('/', '.');
    }

    List<RandomTest> tests() throws ClassNotFoundException {
        Set<String> seeded = new HashSet<>();
        addWithUsers(TestSeeds.class.getName(), seeded);
        List<RandomTest> tests = new ArrayList<>();
        for (String name : modules.keySet().stream().filter(one -> one.matches(".*Test(\\$.*)?")).toList()) {
            Class<?> type = Class.forName(name, false, RandomTestFinder.class.getClassLoader());
            for (Method method : AnnotationSupport.findAnnotatedMethods(type, Testable.class,
                    HierarchyTraversalMode.TOP_DOWN)) {
                boolean isFuzzer = method.isAnnotationPresent(FuzzTest.class);
                if (isFuzzer || seeded.contains(name)) {
                    tests.add(new RandomTest(modules.get(name), name, method.getName(),
                            ClassSupport.nullSafeToString(method.getParameterTypes()), isFuzzer));
                }
            }
        }
        return tests;
    }

    private void addWithUsers(String name, Set<String> found) {
        if (found.add(name)) {
            users.getOrDefault(name, Set.of()).forEach(user -> addWithUsers(user, found));
        }
    }
}

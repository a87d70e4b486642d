package io.meshd.netio;

import io.meshd.testing.NamespaceCondition;
import io.meshd.testing.Needs;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a test class that needs root, a TUN driver and network namespaces. On other machines it is skipped with the
 * reason.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(NamespaceCondition.class)
@Needs({"ip", "sysctl"})
public @interface NeedsNamespaces {
}

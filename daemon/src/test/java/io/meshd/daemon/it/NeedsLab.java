package io.meshd.daemon.it;

import io.meshd.testing.NamespaceCondition;
import io.meshd.testing.Needs;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Reports a test as skipped when this machine allows no namespaces or TUN devices. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("netns")
@ExtendWith(NamespaceCondition.class)
@Needs({"conntrack", "ip", "kill", "nft", "ping", "ss", "sysctl"})
public @interface NeedsLab {
}

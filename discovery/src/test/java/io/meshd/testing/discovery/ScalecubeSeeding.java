package io.meshd.testing.discovery;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.AbstractQueue;
import java.util.Collections;
import java.util.Iterator;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import reactor.core.publisher.Hooks;

/**
 * Seeds the generators that the scalecube library draws from: {@code ThreadLocalRandom} and the one inside
 * {@code Collections.shuffle}. Each thread has its own numbers, so simulations can run side by side.
 *
 * <p>{@code ThreadLocalRandom} adds the thread's ID at each draw, so a seed fixes only its next number. The library draws
 * one after a shuffle, and one after taking an event from a queue. Both therefore seed it again. {@code MeshRepeatsTest}
 * fails if another version of the library or of Java needs more.
 *
 * <p>Call {@link #seed} before a node is created, and before each of its turns. The JVM needs
 * {@code --add-opens java.base/java.util=ALL-UNNAMED --add-opens java.base/java.lang=ALL-UNNAMED}.
 */
public final class ScalecubeSeeding {
    private static final ThreadLocal<SplittableRandom> GENERATOR = ThreadLocal.withInitial(SplittableRandom::new);
    private static final VarHandle THREAD_SEED;

    static {
        try {
            THREAD_SEED = MethodHandles.privateLookupIn(Thread.class, MethodHandles.lookup())
                    .findVarHandle(Thread.class, "threadLocalRandomSeed", long.class);
            MethodHandles.Lookup collections = MethodHandles.privateLookupIn(Collections.class, MethodHandles.lookup());
            collections.findStaticVarHandle(Collections.class, "r", Random.class).set(Random.from(() -> {
                seedNextDraw();
                return GENERATOR.get().nextLong();
            }));
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
        Hooks.addQueueWrapper("seeding", queue -> new SeedingQueue<>(queue));
    }

    private ScalecubeSeeding() {}

    /** Makes the library's further random numbers on the calling thread depend only on {@code seed}. */
    public static void seed(long seed) {
        GENERATOR.set(new SplittableRandom(seed));
    }

    private static void seedNextDraw() {
        // The first call on each thread sets a new seed, so it must come first.
        ThreadLocalRandom _ = ThreadLocalRandom.current();
        Thread thread = Thread.currentThread();
        THREAD_SEED.set(thread, GENERATOR.get().nextLong() - 2 * thread.threadId());
    }

    private static final class SeedingQueue<T> extends AbstractQueue<T> {
        private final Queue<T> queue;

        SeedingQueue(Queue<T> queue) {
            this.queue = queue;
        }

        @Override
        public T poll() {
            seedNextDraw();
            return queue.poll();
        }

        @Override
        public boolean offer(T element) {
            return queue.offer(element);
        }

        @Override
        public T peek() {
            return queue.peek();
        }

        @Override
        public Iterator<T> iterator() {
            return queue.iterator();
        }

        @Override
        public int size() {
            return queue.size();
        }
    }
}

package io.meshd.daemon.core;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks one after the other on a thread of its own. A new task replaces a waiting one on the same subject and
 * takes its place in the queue, so that frequent requests neither fill the memory nor make others wait longer.
 * Thread-safe.
 */
public final class KeyedWorkQueue {
    private final String during;
    private final Faults faults;
    private final ExecutorService thread;
    /** Has as many entries as the thread has tasks. */
    private final Map<Object, Runnable> waiting = new LinkedHashMap<>();

    /** {@code during} says what the thread does, for the report of a failure. */
    public KeyedWorkQueue(String thread, String during, Faults faults) {
        this.during = during;
        this.faults = faults;
        this.thread = Executors.newSingleThreadExecutor(Thread.ofPlatform().name(thread).daemon(true).factory());
    }

    /** Adds a task, in place of a waiting one on the same subject. */
    public void submit(Object subject, Runnable work) {
        boolean isFirst;
        synchronized (waiting) {
            isFirst = waiting.put(subject, work) == null;
        }
        if (isFirst) {
            thread.execute(faults.guarded(during, () -> next().run()));
        }
    }

    private Runnable next() {
        synchronized (waiting) {
            Iterator<Runnable> first = waiting.values().iterator();
            Runnable work = first.next();
            first.remove();
            return work;
        }
    }

    public int size() {
        synchronized (waiting) {
            return waiting.size();
        }
    }

    /** Accepts no more tasks, and waits at most this long until all are done. */
    public void close(long seconds) throws InterruptedException {
        thread.shutdown();
        boolean _ = thread.awaitTermination(seconds, TimeUnit.SECONDS);
    }
}

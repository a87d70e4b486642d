package io.meshd.nat;

/** Counts what {@link PathCounters} reports. All peers share one instance, on the thread that owns them. */
public final class PathCounts {
    long probesSent;
    long probesWithheld;
    long probesAnswered;
    long answersSent;
    long answersWithheld;
    long unknownTokens;
    long answersElsewhere;
    long candidatesRefused;
    long pathChanges;
    public long signalsSent;
    public long signalsPassed;
    public long signalsRefused;
    public long searches;
    public long searchesFound;
    public long searchesStopped;
    public long searchesRefused;
    public long searchFlows;

    PathCounters snapshot() {
        return new PathCounters(probesSent, probesWithheld, probesAnswered, answersSent, answersWithheld,
                unknownTokens, answersElsewhere, candidatesRefused, pathChanges, signalsSent, signalsPassed,
                signalsRefused, searches, searchesFound, searchesStopped, searchesRefused, searchFlows);
    }
}

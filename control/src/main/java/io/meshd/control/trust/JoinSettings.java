package io.meshd.control.trust;

import io.meshd.config.ProxySetting;
import io.meshd.identity.HostPort;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How to contact an inviter.
 *
 * @param proxy       the HTTP proxy to try if UDP is blocked; null for the one in the environment
 * @param patience    how long to try its addresses and contacts
 * @param dhtPatience how long to try the DHT, if the invitation allows that; zero for not at all
 */
public record JoinSettings(@Nullable ProxySetting proxy, Duration patience, Duration dhtPatience,
        List<HostPort> dhtBootstrap) {}

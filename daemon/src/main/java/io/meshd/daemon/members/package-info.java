/**
 * The list of members, and their health. {@code HealthService} asks and answers, with the timing of {@code HealthPoll}.
 * {@code OwnHealth} finds this host's answer, {@code HealthTexts} puts one into words, and {@code MemberList} makes the
 * report.
 */
@NullMarked
package io.meshd.daemon.members;

import org.jspecify.annotations.NullMarked;

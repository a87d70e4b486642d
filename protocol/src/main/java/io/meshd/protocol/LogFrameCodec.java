package io.meshd.protocol;

import io.meshd.identity.Bytes;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and writes the frames with which nodes exchange decisions and tickets. Both stay bytes here. */
final class LogFrameCodec {
    private LogFrameCodec() {}

    static void write(Frame.LogState state, WireWriter writer) {
        count(state.logs(), Frame.LogState.LOGS_MAX,
                writer.u8((state.isAnswer() ? 1 : 0) | (state.isUnsettled() ? 2 : 0)));
        state.logs().forEach(log -> writer.i64(log.log()).i32(log.size()).i64(log.digest()));
        writer.u16(state.founders().length()).bytes(state.founders());
    }

    static Frame.LogState readState(WireReader body) {
        int flags = body.u8();
        List<Frame.LogState.Summary> logs = list(body, Frame.LogState.LOGS_MAX,
                () -> new Frame.LogState.Summary(body.i64(), body.i32(), body.i64()));
        return new Frame.LogState(logs, (flags & 1) != 0, (flags & 2) != 0, body.bytes(body.u16()));
    }

    static void write(Frame.LogAsked asked, WireWriter writer) {
        count(asked.known(), Frame.LogAsked.KNOWN_MAX, writer.i64(asked.log()).i32(asked.from()).u16(asked.bytes()));
        asked.known().forEach(writer::i64);
    }

    static Frame.LogAsked readAsked(WireReader body) {
        return new Frame.LogAsked(body.i64(), body.i32(), body.u16(), list(body, Frame.LogAsked.KNOWN_MAX, body::i64));
    }

    static void write(Frame.LogTold told, WireWriter writer) {
        count(told.decisions(), Frame.LogTold.DECISIONS_MAX, writer.i64(told.log()).i32(told.from()).i32(told.next()));
        told.decisions().forEach(decision -> writer.u16(decision.length()).bytes(decision));
    }

    static Frame.LogTold readTold(WireReader body) {
        return new Frame.LogTold(body.i64(), body.i32(), body.i32(),
                list(body, Frame.LogTold.DECISIONS_MAX, () -> body.bytes(body.u16())));
    }

    static void write(Frame.OfTickets frame, WireWriter writer) {
        switch (frame) {
            case Frame.TicketState(long digest) -> writer.i64(digest);
            case Frame.TicketsHeld(List<Long> ids, boolean isAnswer) -> {
                FrameCodec.require(ids.size() <= Frame.TicketsHeld.IDS_MAX, "too many tickets");
                writer.u8(isAnswer ? 1 : 0).u16(ids.size());
                ids.forEach(writer::i64);
            }
            case Frame.TicketTold(int age, Bytes ticket) -> writer.u8(age).u16(ticket.length()).bytes(ticket);
        }
    }

    static @Nullable Frame readHeld(WireReader body) {
        boolean isAnswer = (body.u8() & 1) != 0;
        int count = body.u16();
        return count > Frame.TicketsHeld.IDS_MAX
                ? null
                : new Frame.TicketsHeld(Stream.generate(body::i64).limit(count).toList(), isAnswer);
    }

    private static void count(List<?> list, int most, WireWriter writer) {
        if (list.size() > most) {
            throw new IllegalArgumentException("a list has at most " + most + " elements, not " + list.size());
        }
        writer.u8(list.size());
    }

    private static <T> List<T> list(WireReader body, int most, Supplier<T> element) {
        int count = body.u8();
        if (count > most) {
            body.fail();
        }
        return Stream.generate(element).limit(body.isFaulty() ? 0 : count).toList();
    }
}

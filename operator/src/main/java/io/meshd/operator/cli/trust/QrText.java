package io.meshd.operator.cli.trust;

import com.google.zxing.BarcodeFormat;
import com.google.zxing.EncodeHintType;
import com.google.zxing.ReaderException;
import com.google.zxing.WriterException;
import com.google.zxing.common.BitMatrix;
import com.google.zxing.qrcode.QRCodeWriter;
import com.google.zxing.qrcode.decoder.Decoder;
import com.google.zxing.qrcode.decoder.ErrorCorrectionLevel;
import com.google.zxing.qrcode.detector.Detector;
import com.google.zxing.qrcode.encoder.QRCode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Draws a QR code with characters. A character shows two modules, one above the other, and only light modules are
 * drawn. Each line sets its colours: most apps cannot read a code with swapped colours, which a terminal with dark text
 * on a light background would show.
 */
public final class QrText {
    /**
     * Width of the light border in modules. Phones find the code with fewer than the four that ISO/IEC 18004 asks for.
     */
    private static final int QUIET = 2;
    /** White on black, as those of the 256 terminal colours that no theme changes. */
    private static final String COLOURS = "\u001b[38;5;231;48;5;16m";
    private static final String END = "\u001b[0m\n";
    /** Width of a module in the image with which the code is tested. */
    private static final int SEEN_PIXELS = 4;
    private static final char BOTH = '\u2588';
    private static final char UPPER = '\u2580';
    private static final char LOWER = '\u2584';

    private QrText() {}

    /** Draws a QR code with this text for any terminal. */
    static String of(String text) {
        return of(text, true);
    }

    /**
     * Draws a QR code with this text.
     *
     * @param coloured whether lines set their colours; codes without work only on dark terminals
     * @throws IllegalArgumentException if the text is too long for a QR code, which can contain about 2900 bytes
     */
    static String of(String text, boolean coloured) {
        BitMatrix dark = encode(text);
        StringBuilder drawn = new StringBuilder();
        for (int y = 0; y < dark.getHeight(); y += 2) {
            drawn.append(coloured ? COLOURS : "");
            for (int x = 0; x < dark.getWidth(); x++) {
                boolean upper = !dark.get(x, y);
                boolean lower = y + 1 == dark.getHeight() || !dark.get(x, y + 1);
                drawn.append(upper && lower ? BOTH : upper ? UPPER : lower ? LOWER : ' ');
            }
            drawn.append(coloured ? END : "\n");
        }
        return drawn.toString();
    }

    /** Returns the rows of a QR code with this text, with 1 for a dark module and 0 for a light one. */
    public static List<String> rows(String text) {
        return encode(text).toString("1", "0").lines().toList();
    }

    /**
     * Returns the modules, with dark ones set. Whatever mask pattern is used (ISO/IEC 18004 section 7.8), the decoder
     * of many apps fails on one code in sixty, because it takes data for a corner. Such a code gets another mask
     * pattern.
     */
    private static BitMatrix encode(String text) {
        BitMatrix usual = encode(text, Map.of());
        BitMatrix code = usual;
        for (int pattern = 0; !isReadable(code, text); pattern++) {
            if (pattern == QRCode.NUM_MASK_PATTERNS) {
                return usual;
            }
            code = encode(text, Map.of(EncodeHintType.QR_MASK_PATTERN, pattern));
        }
        return code;
    }

    private static boolean isReadable(BitMatrix code, String text) {
        BitMatrix seen = new BitMatrix(code.getWidth() * SEEN_PIXELS, code.getHeight() * SEEN_PIXELS);
        for (int y = 0; y < code.getHeight(); y++) {
            for (int x = 0; x < code.getWidth(); x++) {
                if (code.get(x, y)) {
                    seen.setRegion(x * SEEN_PIXELS, y * SEEN_PIXELS, SEEN_PIXELS, SEEN_PIXELS);
                }
            }
        }
        try {
            return new Decoder().decode(new Detector(seen).detect().getBits()).getText().equals(text);
        } catch (ReaderException _) {
            return false;
        }
    }

    private static BitMatrix encode(String text, Map<EncodeHintType, Object> more) {
        Map<EncodeHintType, Object> hints = new EnumMap<>(
                Map.of(EncodeHintType.ERROR_CORRECTION, ErrorCorrectionLevel.L,
                        EncodeHintType.MARGIN, QUIET, EncodeHintType.CHARACTER_SET, "UTF-8"));
        hints.putAll(more);
        try {
            return new QRCodeWriter().encode(text, BarcodeFormat.QR_CODE, 0, 0, hints);
        } catch (WriterException e) {
            throw new IllegalArgumentException("too long for a QR code", e);
        }
    }
}

package io.meshd.config.files;

import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** Reads and writes the JSON files in the daemon's state. */
public final class StateJson {
    /** Ignores what follows the document, such as the zeros that some file systems leave after a power cut. */
    public static final ObjectMapper MAPPER = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS).build();

    private StateJson() {}
}

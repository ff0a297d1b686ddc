package suite;

import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.network.RequestConvertToJson;

/** Lets a test continue if it expects other words in a controller's error message, and notes each such comparison. */
public final class Wording {
    private static final Pattern EXCEPTION = Pattern.compile("\\w+Exception");
    private static final Set<String> MESSAGES = ConcurrentHashMap.newKeySet();
    private static final Set<String> TOLERATED = ConcurrentHashMap.newKeySet();

    /** Collects the error messages of a response to a request that controllers serve. */
    public static void received(AbstractResponse response, RequestHeader header) {
        boolean forController = header.apiKey().forwardable || header.apiKey() == ApiKeys.DESCRIBE_CLUSTER;
        if (!forController || Set.of(Errors.NONE).containsAll(response.errorCounts().keySet())) {
            return;
        }
        for (var message : RequestConvertToJson.response(response, header.apiVersion()).findValues("errorMessage")) {
            if (message.isTextual() && !message.asText().isEmpty()) {
                MESSAGES.add(message.asText());
            }
        }
    }

    /** Reports whether two texts differ, but only within error messages. */
    public static boolean onlyDifference(Object expected, Object actual) {
        if (!(expected instanceof String want) || !(actual instanceof String got) || want.equals(got)) {
            return false;
        }
        String pattern = Pattern.quote(got);
        for (String message : MESSAGES.stream().sorted(Comparator.comparing(String::length).reversed()).toList()) {
            pattern = pattern.replace(message, "\\E.*\\Q");
        }
        return Pattern.compile(pattern, Pattern.DOTALL).matcher(want).matches() && tolerate(got, want);
    }

    public static boolean contains(String text, CharSequence part) {
        return text.contains(part) || tolerate(text, part.toString());
    }

    public static boolean startsWith(String text, String part) {
        return text.startsWith(part) || tolerate(text, part);
    }

    public static boolean endsWith(String text, String part) {
        return text.endsWith(part) || tolerate(text, part);
    }

    static void finish(Runner.Result result) {
        result.wording.addAll(TOLERATED);
        TOLERATED.clear();
        MESSAGES.clear();
    }

    private static boolean tolerate(String text, String expected) {
        boolean hasMessage = MESSAGES.stream().anyMatch(text::contains);
        // The name of an exception stands for an error code.
        boolean sameErrors = EXCEPTION.matcher(expected).results().allMatch(name -> text.contains(name.group()));
        if (!hasMessage || !sameErrors) {
            return false;
        }
        TOLERATED.add("want <" + expected + ">, got <" + text + ">");
        return true;
    }
}

package suite;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Answers each line of input with a line of JSON: CLASS lists its test methods, and CLASS#METHOD runs one. */
public final class Runner implements ExecutionCondition {
    private static final Launcher JUNIT = LauncherFactory.create();
    /** Kafka's tests refuse to start while such threads exist. */
    private static final Pattern LEAKED = Pattern.compile("event-handler|^executor-|^kafka-.*-thread|metrics-reaper");
    private static volatile boolean runCombined;

    /** The outcome of a method with all of its parameters. */
    public static final class Result implements TestExecutionListener {
        public int runs;
        public boolean served;
        public String failure = "";
        public final Set<String> wording = new TreeSet<>();
        public boolean leaked;

        void fail(String reason) {
            if (failure.isEmpty()) {
                failure = reason;
            }
        }

        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult outcome) {
            if (test.isTest() && outcome.getStatus() != TestExecutionResult.Status.ABORTED) {
                runs++;
            }
            if (outcome.getStatus() == TestExecutionResult.Status.FAILED) {
                Throwable cause = outcome.getThrowable().orElseThrow();
                cause.printStackTrace();
                fail(cause.toString());
            }
            Keys.finish();
            Wording.finish(this);
            try {
                Kraftd.finish(this);
            } catch (Exception e) {
                fail(e.toString());
            }
        }
    }

    public static void main(String[] args) throws Exception {
        Scanner requests = new Scanner(System.in);
        PrintStream answers = System.out;
        System.setIn(InputStream.nullInputStream());
        System.setOut(System.err);
        ObjectMapper json = new ObjectMapper();
        while (requests.hasNextLine()) {
            String name = requests.nextLine();
            answers.println(json.writeValueAsString(name.contains("#") ? run(name) : list(name)));
        }
        Runtime.getRuntime().halt(0);
    }

    private static Set<String> list(String className) {
        TestPlan plan = JUNIT.discover(select(className).build());
        Set<String> methods = new TreeSet<>();
        for (TestIdentifier root : plan.getRoots()) {
            for (TestIdentifier test : plan.getDescendants(root)) {
                methods.add(nameOf(test.getSource().orElse(null)));
            }
        }
        methods.remove("");
        return methods;
    }

    private static Result run(String method) {
        System.err.println("=== " + method);
        PostDiscoveryFilter only = test -> FilterResult.includedIf(nameOf(test.getSource().orElse(null)).equals(method));
        var request = select(method.split("#")[0]).filters(only).build();
        Result result = new Result();
        runCombined = false;
        JUNIT.execute(request, result);
        if (result.runs == 0) {
            runCombined = true;
            JUNIT.execute(request, result);
        }
        result.leaked = Thread.getAllStackTraces().keySet().stream().map(Thread::getName).anyMatch(LEAKED.asPredicate());
        return result;
    }

    /** A combined node becomes a broker and a kraftd, so that variant runs only if the method has no other. */
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext test) {
        if (!runCombined && test.getDisplayName().contains("Type=Raft-Combined")) {
            return ConditionEvaluationResult.disabled("combined nodes");
        }
        return ConditionEvaluationResult.enabled(null);
    }

    private static LauncherDiscoveryRequestBuilder select(String className) {
        return LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(className))
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
            .configurationParameter("junit.jupiter.execution.timeout.default", "150s");
    }

    private static String nameOf(TestSource source) {
        return source instanceof MethodSource method ? method.getClassName() + "#" + method.getMethodName() : "";
    }
}

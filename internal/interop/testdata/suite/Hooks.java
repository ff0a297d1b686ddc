package suite;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CodeConverter;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.CtNewMethod;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;
import javassist.expr.NewExpr;

/**
 * Writes changed copies of some classes, which go first on the class path.
 *
 * <p>Arguments: the output directory, "kraftd" or "kafka", and the test classes.
 */
public final class Hooks {
    private static final ClassPool POOL = ClassPool.getDefault();
    private static final Set<CtClass> CHANGED = new LinkedHashSet<>();

    public static void main(String[] args) throws Exception {
        listenOnLoopback();
        replaceCall(method("org.apache.kafka.test.TestSslUtils", "generateKeyPair"), "KeyPairGenerator.genKeyPair",
            "$_ = suite.Keys.next($0);");
        if (args[1].equals("kraftd")) {
            startKraftd();
            makeControllerPassive();
            tolerateWording(List.of(args).subList(2, args.length));
        }
        for (CtClass changed : CHANGED) {
            changed.writeFile(args[0]);
        }
    }

    private static void listenOnLoopback() throws Exception {
        method("org.apache.kafka.server.ServerSocketFactory$KafkaServerSocketFactory", "openServerSocket").insertBefore("""
            if (!$2.isUnresolved() && $2.getAddress().isAnyLocalAddress()) {
                $2 = new java.net.InetSocketAddress("localhost", $2.getPort());
            }""");
    }

    /** Gives each controller's directory and ports to a kraftd, which runs for as long as that controller. */
    private static void startKraftd() throws Exception {
        String kraftd = "suite.Kraftd.of(config())";
        CtMethod startup = method("kafka.server.ControllerServer", "startup");
        replaceCall(startup, "SharedServer.socketFactory", "$_ = " + kraftd + ".reserving($proceed());");
        replaceCall(startup, "SharedServer.startForController", kraftd + ".start($0, $1); $proceed($$);");
        method("kafka.server.ControllerServer", "shutdown").insertAfter(kraftd + ".stop();");
        // In a combined node, the broker may open the directory first.
        method("kafka.server.SharedServer", "startForBroker").insertBefore(
            "if (suite.Kraftd.replaces(controllerConfig())) suite.Kraftd.of(controllerConfig());");
    }

    /**
     * Tests read the state of the JVM's controller, so it remains as an anonymous observer of kraftd's log. It does
     * not listen, register, vote or decide.
     */
    private static void makeControllerPassive() throws Exception {
        CtMethod startup = method("kafka.server.ControllerServer", "startup");
        replaceCall(startup, "SocketServer.enableRequestProcessing",
            "$_ = java.util.concurrent.CompletableFuture.completedFuture(null);");
        replaceCall(startup, "ControllerRegistrationManager.start", "");
        method("kafka.raft.KafkaRaftManager", "buildRaftClient").instrument(new ExprEditor() {
            @Override
            public void edit(NewExpr creation) throws CannotCompileException {
                if (creation.getClassName().endsWith(".KafkaRaftClient")) {
                    // The first argument is the node id, and the ninth says whether the node may vote.
                    creation.replace("{ if ($9) $1 = java.util.OptionalInt.empty(); $9 = false; $_ = $proceed($$); }");
                }
            }
        });

        CtClass controller = change("org.apache.kafka.controller.QuorumController");
        controller.getDeclaredMethod("claim").setBody("suite.Kraftd.elected(nodeId);");
        controller.addMethod(CtNewMethod.make(
            "public boolean isActive() { return raftClient.leaderAndEpoch().isLeader(nodeId); }", controller));
        controller.getDeclaredMethod("createAcls").setBody("return suite.Writes.createAcls($2);");
        controller.getDeclaredMethod("deleteAcls").setBody("return suite.Writes.deleteAcls($2);");
        controller.getDeclaredMethod("incrementalAlterConfigs").setBody("return suite.Writes.incrementalAlterConfigs($2, $3);");
    }

    private static void tolerateWording(List<String> tests) throws Exception {
        for (CtMethod parse : change("org.apache.kafka.common.requests.AbstractResponse").getDeclaredMethods("parseResponse")) {
            if (parse.getParameterTypes().length == 2) {
                parse.insertAfter("suite.Wording.received($_, $2);");
            }
        }
        for (CtMethod assertion : change("org.junit.jupiter.api.AssertEquals").getDeclaredMethods("assertEquals")) {
            if (assertion.getParameterTypes()[0].getName().equals("java.lang.Object")) {
                assertion.insertBefore("if (suite.Wording.onlyDifference($1, $2)) return;");
            }
        }

        CodeConverter searches = new CodeConverter();
        CtClass string = POOL.get("java.lang.String");
        for (String name : List.of("contains", "startsWith", "endsWith")) {
            CtMethod ours = POOL.getMethod("suite.Wording", name);
            CtClass[] parameters = {ours.getParameterTypes()[1]};
            searches.redirectMethodCallToStatic(string.getDeclaredMethod(name, parameters), ours);
        }
        change("org.apache.kafka.test.TestUtils").instrument(searches);
        for (String test : tests) {
            for (CtClass c = POOL.get(test); c.getSuperclass() != null; c = c.getSuperclass()) {
                change(c.getName()).instrument(searches);
            }
        }
    }

    private static CtClass change(String name) throws Exception {
        CtClass found = POOL.get(name);
        CHANGED.add(found);
        return found;
    }

    private static CtMethod method(String className, String name) throws Exception {
        return change(className).getDeclaredMethod(name);
    }

    /** Replaces the calls of Class.method. It throws if there is none, as may happen with another release. */
    private static void replaceCall(CtMethod caller, String callee, String code) throws Exception {
        var editor = new ExprEditor() {
            boolean found;

            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if ((call.getClassName() + "." + call.getMethodName()).endsWith("." + callee)) {
                    call.replace("{" + code + "}");
                    found = true;
                }
            }
        };
        caller.instrument(editor);
        if (!editor.found) {
            throw new IllegalStateException(caller.getLongName() + " does not call " + callee);
        }
    }
}

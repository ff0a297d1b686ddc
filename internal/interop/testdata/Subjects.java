import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javassist.ClassPool;
import javassist.CtBehavior;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.bytecode.BootstrapMethodsAttribute;
import javassist.bytecode.CodeIterator;
import javassist.bytecode.ConstPool;
import javassist.bytecode.Opcode;

/**
 * Prints each test method of the given classes, followed by the methods that it calls. Calls are followed into the test's own
 * class, its superclasses and their lambdas, but not into the set-up or Kafka's shared helpers.
 */
public class Subjects {
    private static final Pattern TEST = Pattern.compile(".*(Test|Tests|ClusterTemplate|TestTemplate)");
    private static final Pattern FIXTURE = Pattern.compile("create(Offsets)?Topics?(WithAssignment|WithBrokerPrincipal)?|setUp|doSetup");

    public static void main(String[] classes) throws Exception {
        for (String name : classes) {
            CtClass test = ClassPool.getDefault().get(name);
            Map<String, Set<String>> callsOf = new TreeMap<>();
            for (CtClass c = test; c != null; c = c.getSuperclass()) {
                for (CtMethod m : c.getDeclaredMethods()) {
                    if (isTest(m) && !callsOf.containsKey(m.getName())) {
                        callsOf.put(m.getName(), new TreeSet<>());
                        follow(test, m, new HashSet<>(), callsOf.get(m.getName()));
                    }
                }
            }
            callsOf.forEach((method, calls) -> System.out.println(name + "#" + method + " " + String.join(" ", calls)));
        }
    }

    private static boolean isTest(CtMethod m) {
        for (Object annotation : m.getAvailableAnnotations()) {
            if (TEST.matcher(((java.lang.annotation.Annotation) annotation).annotationType().getSimpleName()).matches()) {
                return true;
            }
        }
        return false;
    }

    private static void follow(CtClass test, CtBehavior from, Set<String> seen, Set<String> calls) throws Exception {
        var code = from.getMethodInfo2().getCodeAttribute();
        if (code == null || !seen.add(from.getLongName())) {
            return;
        }
        ConstPool pool = code.getConstPool();
        for (CodeIterator i = code.iterator(); i.hasNext(); ) {
            int at = i.next();
            int op = i.byteAt(at);
            if (op == Opcode.INVOKEDYNAMIC) {
                var all = (BootstrapMethodsAttribute) from.getDeclaringClass().getClassFile2().getAttribute(BootstrapMethodsAttribute.tag);
                for (int argument : all.getMethods()[pool.getInvokeDynamicBootstrap(i.u16bitAt(at + 1))].arguments) {
                    if (pool.getTag(argument) == ConstPool.CONST_MethodHandle) {
                        call(test, pool, pool.getMethodHandleIndex(argument), seen, calls);
                    }
                }
            } else if (op >= Opcode.INVOKEVIRTUAL && op <= Opcode.INVOKEINTERFACE) {
                call(test, pool, i.u16bitAt(at + 1), seen, calls);
            }
        }
    }

    private static void call(CtClass test, ConstPool pool, int member, Set<String> seen, Set<String> calls) throws Exception {
        String owner = pool.getClassInfo(pool.getMemberClass(member));
        int nameAndType = pool.getMemberNameAndType(member);
        String name = pool.getUtf8Info(pool.getNameAndTypeName(nameAndType));
        String descriptor = pool.getUtf8Info(pool.getNameAndTypeDescriptor(nameAndType));
        calls.add(owner.substring(owner.lastIndexOf('.') + 1) + "." + name);
        for (CtClass c = test; c != null && !FIXTURE.matcher(name).matches(); c = c.getSuperclass()) {
            if (owner.equals(c.getName()) || owner.startsWith(c.getName() + "$")) {
                for (CtClass d = ClassPool.getDefault().get(owner); d != null && !d.getName().startsWith("java."); d = d.getSuperclass()) {
                    for (CtBehavior target : d.getDeclaredBehaviors()) {
                        if (target.getMethodInfo2().getName().equals(name) && target.getSignature().equals(descriptor)) {
                            follow(test, target, seen, calls);
                        }
                    }
                }
                return;
            }
        }
    }
}

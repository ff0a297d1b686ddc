package suite;

import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.List;

/** Reuses RSA keys between tests, but not within one. Generating them would take most of the suite's CPU time. */
public final class Keys {
    private static final List<KeyPair> GENERATED = new ArrayList<>();
    private static int used;

    public static synchronized KeyPair next(KeyPairGenerator generator) {
        if (!generator.getAlgorithm().equals("RSA")) {
            return generator.genKeyPair();
        }
        if (used == GENERATED.size()) {
            GENERATED.add(generator.genKeyPair());
        }
        return GENERATED.get(used++);
    }

    static synchronized void finish() {
        used = 0;
    }
}

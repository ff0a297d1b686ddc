import java.io.*;
import java.net.URI;
import java.security.*;
import java.util.*;
import javax.net.ssl.*;
import javax.security.auth.login.*;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Answers each line of input with a line. Fields are separated by commas, and encoded in hexadecimal. */
public class Security {
    static String answer(String[] f) throws Exception {
        switch (f[0]) {
        case "rules":
            return SslPrincipalMapper.fromRules(f[1]).getName(f[2]);
        case "jaas":
            return login(JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(f[1]))).configurationEntries().get(0));
        case "file":
            return login(Configuration.getInstance("JavaLoginConfig", new URIParameter(new URI("file:" + f[1]))).getAppConfigurationEntry("KafkaClient")[0]);
        default:
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(new FileInputStream(f[1]), f[2].isEmpty() ? null : f[2].toCharArray());
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            TreeSet<String> names = new TreeSet<>();
            for (var c : ((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()) names.add(c.getSubjectX500Principal().getName());
            return String.join(" ", names);
        }
    }

    static String login(AppConfigurationEntry e) {
        return Objects.requireNonNull(e.getOptions().get("username")) + ":" + Objects.requireNonNull(e.getOptions().get("password"));
    }

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            String[] fields = line.split(",", -1);
            for (int i = 0; i < fields.length; i++) fields[i] = new String(HexFormat.of().parseHex(fields[i]), "UTF-8");
            String result;
            try {
                result = answer(fields);
            } catch (Exception e) {
                result = "refused";
            }
            System.out.println(HexFormat.of().formatHex(result.getBytes("UTF-8")));
        }
    }
}

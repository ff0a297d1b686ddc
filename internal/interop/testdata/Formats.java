import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import kafka.tools.StorageTool;

/** Runs kafka-storage format with the arguments on each line of input, separated by NUL, and prints its verdict and output. */
public class Formats {
    public static void main(String[] args) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = lines.readLine()) != null; ) {
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(text, true);
            int code = 1;
            try {
                code = StorageTool.execute(("format\0" + line).split("\0", -1), out);
            } catch (Exception e) {
                out.print(e);
            }
            System.out.println((code == 0 ? "accepts " : "refuses ") + text.toString().replace('\n', ' '));
        }
    }
}

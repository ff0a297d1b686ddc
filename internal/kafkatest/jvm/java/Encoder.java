package quorate;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.apache.kafka.common.network.Send;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.SendBuilder;
import org.apache.kafka.common.requests.ResponseHeader;

/** Serializes messages as Kafka's server does, which reads the records from the log's files. */
final class Encoder implements TransferableChannel {
  private static final ResponseHeader HEADER = new ResponseHeader(0, (short) 0);
  private static final int SIZE_AND_HEADER_BYTES = 8;

  private ByteBuffer out = ByteBuffer.allocate(1 << 12);

  /** Returns the message without size and header. The result is valid until the next call. */
  ByteBuffer encode(ApiMessage message, short version) throws IOException {
    Send send = SendBuilder.buildResponseSend(HEADER, message, version);
    if (out.capacity() < send.size()) {
      out = ByteBuffer.allocate(Math.toIntExact(2 * send.size()));
    }
    out.clear();
    while (!send.completed()) {
      send.writeTo(this);
    }
    return out.flip().position(SIZE_AND_HEADER_BYTES);
  }

  @Override
  public long transferFrom(FileChannel file, long position, long count) throws IOException {
    int read = file.read(out.slice(out.position(), Math.toIntExact(count)), position);
    if (read < 0) {
      throw new IOException("the segment ends before position " + position);
    }
    out.position(out.position() + read);
    return read;
  }

  @Override
  public int write(ByteBuffer source) {
    int count = source.remaining();
    out.put(source);
    return count;
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) {
    long count = 0;
    for (int i = offset; i < offset + length; i++) {
      count += write(sources[i]);
    }
    return count;
  }

  @Override
  public long write(ByteBuffer[] sources) {
    return write(sources, 0, sources.length);
  }

  @Override
  public boolean hasPendingWrites() {
    return false;
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public void close() {}
}

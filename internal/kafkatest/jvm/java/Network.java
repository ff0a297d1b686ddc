package quorate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.raft.KafkaNetworkChannel;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;

/** Takes the place of KafkaNetworkChannel and of the socket server. Messages travel as bytes. */
final class Network {
  private record Pending(
      RaftRequest.Outbound request, short version, CompletableFuture<Object> completion) {
    ApiKeys api() {
      return ApiKeys.forId(request.data().apiKey());
    }
  }

  private static final Method BUILD_REQUEST =
      Releases.method(KafkaNetworkChannel.class, "buildRequest");

  private final Settings settings;
  private final Clock clock;
  private final Report report;
  private final Map<Integer, Pending> pending = new HashMap<>();
  private final Map<Integer, Short> versions = new HashMap<>();
  private final Encoder encoder = new Encoder();
  private KafkaRaftClient<?> client;
  private int nextCorrelationId;

  Network(Settings settings, Clock clock, Report report) {
    this.settings = settings;
    this.clock = clock;
    this.report = report;
  }

  void serve(KafkaRaftClient<?> raftClient) {
    client = raftClient;
  }

  /** Returns a proxy, because the result type of NetworkChannel.send differs between releases. */
  NetworkChannel channel() {
    return Releases.proxy(
        NetworkChannel.class,
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "newCorrelationId" -> nextCorrelationId++;
              case "listenerName" -> Settings.LISTENER;
              case "send" -> send((RaftRequest.Outbound) arguments[0]);
              case "close" -> null;
              default -> throw new Releases.Unsupported("the host does not implement " + method);
            });
  }

  private CompletableFuture<Object> send(RaftRequest.Outbound request) {
    Releases.call(BUILD_REQUEST, null, request.data()); // throws if Kafka's channel cannot send it
    int node = Settings.nodeAt(request.destination().port());
    short api = request.data().apiKey();
    short version =
        versions.computeIfAbsent(
            node << 16 | api, key -> (short) settings.number("version." + node + "." + api));
    ByteBuffer body;
    try {
      body = encoder.encode(request.data(), version);
    } catch (UnsupportedVersionException e) {
      body = null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    report.send(request.correlationId(), request.destination(), api, version, body);
    var call = new Pending(request, version, Releases.completionOf(request));
    pending.put(request.correlationId(), call);
    return call.completion();
  }

  void response(int correlationId, ByteBuffer body) {
    Pending call = pending.remove(correlationId);
    ApiMessage response = call.api().messageType.newResponse();
    response.read(new ByteBufferAccessor(body), call.version());
    complete(call, response);
  }

  void failure(int correlationId, short errorCode) {
    Pending call = pending.remove(correlationId);
    complete(call, RaftUtil.errorResponse(call.api(), Errors.forCode(errorCode)));
  }

  private static void complete(Pending call, ApiMessage response) {
    RaftRequest.Outbound request = call.request();
    call.completion()
        .complete(
            new RaftResponse.Inbound(request.correlationId(), response, request.destination()));
  }

  void request(int id, short apiKey, short version, ByteBuffer body) {
    ApiKeys api = ApiKeys.forId(apiKey);
    ApiMessage data = api.messageType.newRequest();
    data.read(new ByteBufferAccessor(body), version);
    if (data instanceof FetchSnapshotRequestData fetch) {
      fetch.setMaxBytes(settings.number("chunk.bytes")); // older releases have no such setting
    }
    var request =
        new RaftRequest.Inbound(Settings.LISTENER, id, version, data, clock.milliseconds());
    Releases.handle(client, request)
        .thenAccept(response -> reply(id, version, ((RaftResponse) response).data()));
  }

  private void reply(int id, short version, ApiMessage response) {
    try {
      report.reply(id, encoder.encode(response, version));
    } catch (RuntimeException | IOException e) {
      report.reply(id, null); // Kafka's server answers UNKNOWN_SERVER_ERROR instead
    }
  }
}

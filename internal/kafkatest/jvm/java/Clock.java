package quorate;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.ExpirationService;
import org.apache.kafka.server.util.Scheduler;

/** A replica's virtual clock, with the tasks that a real process runs in other threads. */
final class Clock implements Time, Scheduler, ExpirationService {
  private record Task(long due, long order, Runnable action, CompletableFuture<?> unless) {
    boolean cancelled() {
      return unless != null && unless.isDone();
    }
  }

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::due).thenComparingLong(Task::order));
  private long now;
  private long scheduled;

  /** Sets the time and runs the tasks that are due. Returns whether there were any. */
  boolean advanceTo(long time) {
    now = time;
    boolean ran = false;
    while (untilNextTask() <= 0) {
      tasks.remove().action().run();
      ran = true;
    }
    return ran;
  }

  long untilNextTask() {
    while (!tasks.isEmpty() && tasks.peek().cancelled()) {
      tasks.remove();
    }
    return tasks.isEmpty() ? Long.MAX_VALUE : tasks.peek().due() - now;
  }

  @Override
  public long milliseconds() {
    return now;
  }

  @Override
  public long nanoseconds() {
    return now * 1_000_000;
  }

  @Override
  public void sleep(long ms) {
    throw new AssertionError("the Raft thread must not sleep");
  }

  @Override
  public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMs) {
    throw new AssertionError("the Raft thread must not wait");
  }

  @Override
  public <T> CompletableFuture<T> failAfter(long timeoutMs) {
    var future = new CompletableFuture<T>();
    Runnable expire = () -> future.completeExceptionally(new Expired());
    tasks.add(new Task(now + timeoutMs, scheduled++, expire, future));
    return future;
  }

  /** Schedules single tasks. The periodic ones only expire producers, which this log never has. */
  @Override
  public ScheduledFuture<?> schedule(String name, Runnable task, long delayMs, long periodMs) {
    if (periodMs < 0) {
      tasks.add(new Task(now + delayMs, scheduled++, task, null));
    }
    return Releases.proxy(ScheduledFuture.class, (proxy, cancel, arguments) -> true);
  }

  @Override
  public void startup() {}

  @Override
  public void shutdown() {}

  @Override
  public void resizeThreadPool(int size) {}

  private static final class Expired extends TimeoutException {
    private static final long serialVersionUID = 1;
  }
}

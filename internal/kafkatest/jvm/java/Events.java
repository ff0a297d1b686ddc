package quorate;

import java.lang.reflect.Method;
import java.util.concurrent.locks.Condition;

/**
 * Runs a KafkaEventQueue's own loop in the caller's thread. Agent keeps the queue's thread from
 * starting, and a substitute for its condition variable ends the loop where it would wait.
 */
final class Events {
  private static final Error WOULD_WAIT = new Error("the queue would wait");

  private final Clock clock;
  private final Object handler;
  private final Method loop;
  private long due;

  /** Takes over the queue in a field of its owner. */
  Events(Object owner, String field, Clock clock) {
    Object queue = Releases.valueOf(owner, field);
    if (((Thread) Releases.valueOf(queue, "eventHandlerThread")).isAlive()) {
      throw new Releases.Unsupported("KafkaEventQueue starts its thread in an unknown way");
    }
    this.clock = clock;
    this.handler = Releases.valueOf(queue, "eventHandler");
    this.loop = Releases.method(handler.getClass(), "handleEvents");
    try {
      Condition condition = Releases.proxy(Condition.class, this::callCondition);
      Releases.field(handler.getClass(), "cond").set(handler, condition);
    } catch (IllegalAccessException e) {
      throw new Releases.Unsupported(e.getMessage());
    }
  }

  private Object callCondition(Object proxy, Method method, Object[] arguments) {
    switch (method.getName()) {
      case "signal", "signalAll" -> {
        due = 0;
        return null;
      }
      case "await" -> due = Long.MAX_VALUE;
      case "awaitNanos" -> due = clock.milliseconds() + ((long) arguments[0] - 1) / 1_000_000 + 1;
      default -> throw new Releases.Unsupported("the host does not implement " + method);
    }
    throw WOULD_WAIT;
  }

  long untilDue() {
    return due - clock.milliseconds();
  }

  /** Runs the events that are due. */
  void run() {
    if (untilDue() > 0) {
      return;
    }
    try {
      Releases.call(loop, handler);
      due = Long.MAX_VALUE; // the queue has shut down
    } catch (Error e) {
      if (e != WOULD_WAIT) {
        throw e;
      }
    }
  }
}

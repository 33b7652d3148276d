/** After a stall, the load generator catches up on at most this much of its schedule. */
const MAX_CATCH_UP_MS = 200;

/**
 * Creates a function that takes the next request if it is due, and returns how late it is in ms, or null if none is
 * due. Each time slot has one request, at a random offset.
 *
 * Requests that fell due during a long stall are dropped, because sending thousands at once would stall the generator
 * again, for longer each time.
 */
export const createRequestSchedule = (
  rps: number,
  random: () => number,
  startedAt: number,
): ((now: number) => number | null) => {
  let origin = startedAt;
  let slot = 0;
  let due = startedAt;
  return (now) => {
    if (due > now) return null;
    const lateMs = now - due;
    origin += Math.max(0, lateMs - MAX_CATCH_UP_MS);
    slot += 1;
    due = origin + ((slot + random()) / rps) * 1000;
    return lateMs;
  };
};

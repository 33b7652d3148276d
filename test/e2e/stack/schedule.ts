/** So much is caught up at once. */
const CATCH_UP_MS = 200;

/**
 * Takes the next request when it is due: how late it is (ms), or null before its time. One falls into each slot, at a random
 * moment. What fell due while the machine held the generator itself up is left out: thousands at once would hold it up again,
 * for longer each time.
 */
export const createSchedule = (
  rps: number,
  random: () => number,
  startedAt: number,
): ((now: number) => number | null) => {
  let origin = startedAt;
  let slot = 0;
  let due = startedAt;
  return (now) => {
    if (due > now) return null;
    const late = now - due;
    origin += Math.max(0, late - CATCH_UP_MS);
    slot += 1;
    due = origin + ((slot + random()) / rps) * 1000;
    return late;
  };
};

// Simulates users with sessions. A cookie keeps each user on the version that served their first request.

export interface Sessions {
  /** A client's mean time between two requests. Some are much busier than others. */
  readonly gapSeconds: number;
  /** The mean length of a session. */
  readonly seconds: number;
  /** Share of the clients for whom half of all requests fail, on either version. */
  readonly failing?: number;
  /** Standard deviation of the logarithm of a client's own latency factor. */
  readonly spread?: number;
}

export interface Visitor {
  readonly activity: number;
  readonly endsAt: number;
  readonly isFailing: boolean;
  readonly slowness: number;
  /** The visitor's sticky cookie. Null until it is set. */
  cookie: string | null;
}

const drawStandardNormal = (random: () => number): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());

/**
 * Returns a function that picks the client of the next request. A client whose session has ended is replaced by a new
 * one.
 */
export const createVisitorPicker = (
  sessions: Sessions,
  rps: number,
  random: () => number,
): ((now: number) => Visitor) => {
  const { gapSeconds, seconds, failing = 0, spread = 0 } = sessions;
  const createVisitor = (now: number, activity: number): Visitor => ({
    activity,
    endsAt: now - 1000 * seconds * Math.log(1 - random()),
    isFailing: random() < failing,
    slowness: Math.exp(spread * drawStandardNormal(random)),
    cookie: null,
  });
  const visitors = Array.from({ length: Math.ceil(rps * gapSeconds) }, () =>
    createVisitor(0, Math.exp(drawStandardNormal(random))),
  );
  const total = visitors.reduce((sum, { activity }) => sum + activity, 0);
  return (now) => {
    let remainingActivity = random() * total;
    const index = visitors.findIndex(({ activity }) => {
      remainingActivity -= activity;
      return remainingActivity < 0;
    });
    const previousVisitor = visitors[index];
    if (previousVisitor !== undefined && previousVisitor.endsAt > now) return previousVisitor;
    const visitor = createVisitor(now, previousVisitor?.activity ?? 1);
    visitors[index] = visitor;
    return visitor;
  };
};

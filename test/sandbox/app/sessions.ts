// Users as clients with sessions, whom a cookie keeps on the version that served them first.

export interface Sessions {
  /** A client's mean time between two requests. Some are much busier than others. */
  readonly gapSeconds: number;
  /** Mean length of a session. */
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
  /** The Service in its cookie. */
  pinned: string | null;
}

const normal = (random: () => number): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());

/** Returns what picks the client of the next request. A client whose session has ended is replaced by a new one. */
export const visitorsOf = (sessions: Sessions, rps: number, random: () => number): ((now: number) => Visitor) => {
  const { gapSeconds, seconds, failing = 0, spread = 0 } = sessions;
  const arrive = (now: number, activity: number): Visitor => ({
    activity,
    endsAt: now - 1000 * seconds * Math.log(1 - random()),
    isFailing: random() < failing,
    slowness: Math.exp(spread * normal(random)),
    pinned: null,
  });
  const visitors = Array.from({ length: Math.ceil(rps * gapSeconds) }, () => arrive(0, Math.exp(normal(random))));
  const total = visitors.reduce((sum, { activity }) => sum + activity, 0);
  return (now) => {
    let left = random() * total;
    const index = visitors.findIndex(({ activity }) => {
      left -= activity;
      return left < 0;
    });
    const known = visitors[index];
    if (known !== undefined && known.endsAt > now) return known;
    const visitor = arrive(now, known?.activity ?? 1);
    visitors[index] = visitor;
    return visitor;
  };
};

/** Creates a seeded stream of random numbers in [0, 1), with the mulberry32 generator. */
export const createRandomStream = (seed: number): (() => number) => {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
};

/** Gives each name its own random stream, so that one version's random draws do not depend on the other's traffic. */
export const createNamedRandomStreams = (seed: number): ((name: string) => () => number) => {
  const streams = new Map<string, () => number>();
  return (name) => {
    const existing = streams.get(name);
    if (existing !== undefined) return existing;
    let hash = 2_166_136_261 ^ seed;
    for (const letter of name) hash = Math.imul(hash ^ letter.charCodeAt(0), 16_777_619);
    const stream = createRandomStream(hash);
    streams.set(name, stream);
    return stream;
  };
};

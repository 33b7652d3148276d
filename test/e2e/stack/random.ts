/**
 * Creates a generator of numbers in [0, 1), seeded by these words. The same words give the same sequence on every
 * machine.
 */
export const createWordSeededRandom = (...words: readonly (string | number)[]): (() => number) => {
  let state = 2_166_136_261;
  for (const character of words.join('\n')) state = Math.imul(state ^ (character.codePointAt(0) ?? 0), 16_777_619);
  return () => {
    // The generator is mulberry32.
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
};

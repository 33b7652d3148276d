import * as fc from 'fast-check';

/**
 * Generates any Unicode character, like fast-check's `unit: 'binary'`. That option builds a table of all 1.1 million
 * characters for every string arbitrary, which takes longer than the tests that use it.
 */
const anyCharacter = fc.oneof(fc.integer({ min: 0, max: 0xd7_ff }), fc.integer({ min: 0xe0_00, max: 0x10_ff_ff })).map(
  (codePoint) => String.fromCodePoint(codePoint),
  (character) => {
    if (typeof character !== 'string' || [...character].length !== 1) throw new Error('not one character');
    return character.codePointAt(0) ?? 0;
  },
);

export const anyUnicodeString = (maxLength?: number): fc.Arbitrary<string> =>
  fc.string({ unit: anyCharacter, ...(maxLength === undefined ? {} : { maxLength }) });

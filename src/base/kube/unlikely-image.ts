/** Matches a version, a run number or a commit SHA that has no repository before it. */
const BARE_TAG = /^(?:v?\d+(?:\.\d+)*(?:[-+.][\w.+-]*)?|(?:sha-)?(?=[a-f]*\d)[0-9a-f]{7,40})$/;
const PLACEHOLDER_TEXT =
  /(?:^|[^a-z])(?:place-?holder|change[-_]?me|replace[-_]?(?:me|this|with)|to[-_]be[-_]replaced|your[-_]image)(?:[^a-z]|$)|(?:^|:)(?:todo|tbd)$/i;

const IMAGE_MISTAKE_HINTS: readonly (readonly [found: RegExp, hint: string])[] = [
  // `jq -r`, JavaScript and Python print these words for a missing value.
  [/(?:^|:)(?:null|undefined|None)$/, 'looks like a missing value; check the step that prints the version'],
  [/^refs\/(?:heads|tags|pull)\//, 'looks like a git ref; use the form `REPOSITORY:TAG`'],
  [BARE_TAG, 'looks like a tag without a repository; use the full name, such as `ghcr.io/acme/checkout:TAG`'],
  [PLACEHOLDER_TEXT, 'looks like an unreplaced placeholder; set `image`, or replace it first'],
  [/:[A-Z]+_[A-Z_]+$/, 'looks like an unreplaced placeholder; set `image`, or replace it first'],
];

/**
 * Explains why an image reference is probably a mistake, as a clause that follows the image's name. Returns null if it
 * looks normal. This is a heuristic, so a flagged image may still exist.
 */
export const describeLikelyImageMistake = (image: string): string | null =>
  IMAGE_MISTAKE_HINTS.find(([pattern]) => pattern.test(image))?.[1] ?? null;

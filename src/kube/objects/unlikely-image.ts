/** A version, the number of a run, or a commit. */
const TAG_ALONE = /^(?:v?\d+(?:\.\d+)*(?:[-+.][\w.+-]*)?|(?:sha-)?(?=[a-f]*\d)[0-9a-f]{7,40})$/;
const PLACEHOLDER =
  /(?:^|[^a-z])(?:place-?holder|change[-_]?me|replace[-_]?(?:me|this|with)|to[-_]be[-_]replaced|your[-_]image)(?:[^a-z]|$)|(?:^|:)(?:todo|tbd)$/i;

const HINTS: readonly (readonly [found: RegExp, hint: string])[] = [
  // What `jq -r`, JavaScript and Python print for a missing value.
  [/(?:^|:)(?:null|undefined|None)$/, 'looks like a missing value; check the step that prints the version'],
  [/^refs\/(?:heads|tags|pull)\//, 'looks like a git ref; use the form `REPOSITORY:TAG`'],
  [TAG_ALONE, 'looks like a tag without a repository; use the full name, such as `ghcr.io/acme/checkout:TAG`'],
  [PLACEHOLDER, 'looks like an unreplaced placeholder; set `image`, or replace it before this step'],
  [/:[A-Z]+_[A-Z_]+$/, 'looks like an unreplaced placeholder; set `image`, or replace it before this step'],
];

/** Why an image is probably a mistake, to follow its name in a sentence; null: nothing suggests it. It may exist all the same. */
export const unlikelyImage = (image: string): string | null => HINTS.find(([found]) => found.test(image))?.[1] ?? null;

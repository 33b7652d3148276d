import type { WorkflowCheck } from '../../rollout/model/checks.ts';
import type { Ms } from '../../util/units.ts';
import { parseDuration } from '../text/durations.ts';
import type { Reading } from '../text/fields.ts';
import { entryOf, type MapTree, type Place, type ScalarTree } from '../text/tree.ts';
import { quote } from '../text/words.ts';

const MINUTE: Ms = 60_000;
const WITHIN_DEFAULT: Ms = 10 * MINUTE;
/** As long as a job of GitHub may run on GitHub's own runners. */
const WITHIN_LONGEST: Ms = 360 * MINUTE;

/** Workflows that test the canary. */
export const readWorkflows = (trees: readonly MapTree[], reading: Reading): readonly WorkflowCheck[] =>
  readTests(trees, reading, { key: 'workflow', shortestMs: MINUTE, fileOf });

interface TestKind {
  readonly key: string;
  readonly shortestMs: Ms;
  readonly fileOf: (text: string, place: Place, reading: Reading) => string;
}

/** What workflows and Jobs have in common. */
export const readTests = (trees: readonly MapTree[], reading: Reading, kind: TestKind): readonly WorkflowCheck[] => {
  const known = new Set<string>();
  return trees.map((tree) => {
    const scalar = (key: string): ScalarTree | null => {
      const value = entryOf(tree, key)?.value;
      return value?.kind === 'scalar' && !reading.broken(value.place.path) ? value : null;
    };
    const given = scalar(kind.key);
    const file = given === null ? '' : kind.fileOf(given.text.trim(), given.place, reading);
    if (given !== null && known.has(file)) reading.report(given.place, `${quote(file)} is there twice; once is enough`);
    known.add(file);
    return {
      file,
      withinMs: withinOf(scalar('within'), kind.shortestMs, reading),
      at: scalar('at') === null ? 'weights' : 'start',
    };
  });
};

/** `smoke-test.yml`, also with its folder. */
const fileOf = (text: string, place: Place, { report }: Reading): string => {
  const file = text.replace(/^(?:\.?\/)?\.github\/workflows\//, '');
  if (!/^[^/\\\p{C}]{1,200}\.ya?ml$/u.test(file)) report(place, `${quote(text)} is no workflow${intended(text)}`);
  return file;
};

const intended = (text: string): string => {
  if (/\/\.github\/workflows\/|@/.test(text)) return ' of this repository; write the name of its file alone';
  return '; write the name of its file in `.github/workflows`, such as `smoke-test.yml`';
};

const withinOf = (given: ScalarTree | null, shortestMs: Ms, { report }: Reading): Ms => {
  if (given === null) return WITHIN_DEFAULT;
  const within = parseDuration(given.text.trim(), shortestMs, WITHIN_LONGEST);
  if (!within.ok) report(given.place, within.problem);
  return within.ok ? within.value : WITHIN_DEFAULT;
};

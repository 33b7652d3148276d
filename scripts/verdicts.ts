import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The canary analysis' golden file, which has one verdict for each case. */
const GOLDEN_FILE = join(import.meta.dirname, '../test/unit/core/analysis/verdicts.txt');

/** Pairs each verdict's label in the docs with the golden case whose sentence illustrates it. */
const DOCUMENTED_VERDICTS: readonly (readonly [verdict: string, story: string])[] = [
  ['rolled back', 'failed'],
  ['rolled back', 'slower'],
  ['rolled back, one pod', 'failed on one pod'],
  ['held', 'held'],
  ['held, both unhealthy', 'both above the ceiling'],
  ['waits', 'low traffic'],
  ['passed', 'as good as stable'],
  ['passed, no failures', 'no failures of the canary'],
  ['passed, stable is worse', 'stable is worse'],
];

/** Reads each golden case's report sentences, without the verdict and evidence score that precede them. */
const readSentencesByCase = (): ReadonlyMap<string, readonly string[]> =>
  new Map(
    readFileSync(GOLDEN_FILE, 'utf8')
      .trim()
      .split(/\n\n+/)
      .map((block) => {
        const [caseName = '', ...lines] = block.split('\n');
        return [caseName, lines.map((line) => line.replace(/^ +[a-z]+ +(?:(?:over a million|[\d.,]+): )?/, ''))];
      }),
  );

/**
 * Builds the rows of the verdict table in docs/concepts/canary-analysis.md. Throws if a case is not in the golden file.
 */
export const buildVerdictRows = (): readonly (readonly [verdict: string, sentence: string])[] => {
  const sentencesByCase = readSentencesByCase();
  return DOCUMENTED_VERDICTS.map(([verdict, caseName]) => {
    const [sentence] = sentencesByCase.get(caseName) ?? [];
    if (sentence === undefined) throw new Error(`test/unit/core/analysis/verdicts.txt has no case "${caseName}"`);
    return [verdict, sentence];
  });
};

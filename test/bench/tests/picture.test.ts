import { expect, test } from 'vitest';
import { renderEvidenceChart } from '../analysis/picture.ts';

test('the evidence chart in docs/concepts/canary-analysis.md matches the simulated analysis', async () => {
  const picture = renderEvidenceChart();

  expect(picture).not.toMatch(/NaN|undefined|Infinity/);
  await expect(picture).toMatchFileSnapshot('../../../docs/images/evidence-score.svg');
});

import { expect, test } from 'vitest';
import { drawPicture } from '../../bench/judgement/picture.ts';

test('the evidence chart in docs/concepts/canary-analysis.md matches the simulated analysis', async () => {
  const picture = drawPicture();

  expect(picture).not.toMatch(/NaN|undefined|Infinity/);
  await expect(picture).toMatchFileSnapshot('../../../docs/images/judgement.svg');
});

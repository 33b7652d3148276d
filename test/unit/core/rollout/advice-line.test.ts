import { expect, test } from 'vitest';
import { formatAdviceLine } from '../../../../src/base/findings/advice-by-reason.ts';

test.each([
  ['To release it too, write:', 'To release it too, write the snippet in the job summary'],
  ['name those that should be split:', 'name those that should be split (the snippet is in the job summary)'],
])('turns the advice "%s" into a complete sentence without its snippet', (text, line) => {
  expect(formatAdviceLine({ text, snippet: 'image: web' })).toBe(line);
});

import { expect, test } from 'vitest';
import { formatAdviceLine } from '../../../src/findings/advice-by-reason.ts';

test.each([
  ['To release it too, write:', 'To release it too, write the snippet in the job summary'],
  ['name those that should be split:', 'name those that should be split (the snippet is in the job summary)'],
])('"%s" is a whole sentence without the lines that it announces', (text, line) => {
  expect(formatAdviceLine({ text, toPaste: 'image: web' })).toBe(line);
});

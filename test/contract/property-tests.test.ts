import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const TEST_FOLDER = join(import.meta.dirname, '..');
const UNAWAITED_PROPERTY = /(?<!(?:await|return|=>)\s+)\bfc\.assert\(/;

// fast-check reports a counterexample through a promise. A test that drops the promise ends before the property fails.
test('every property test waits for its result', () => {
  const files = globSync('**/*.ts', { cwd: TEST_FOLDER });

  expect(files.filter((file) => UNAWAITED_PROPERTY.test(readFileSync(join(TEST_FOLDER, file), 'utf8')))).toEqual([]);
});

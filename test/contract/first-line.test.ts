import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { importsOf, textOf } from '../../scripts/sources.ts';

/** What `import type` names is not loaded. */
const loadedBy = (file: string): readonly string[] =>
  importsOf(textOf(file).replaceAll(/^import type [^;]*;/gm, '')).map((name) =>
    name.startsWith('.') ? posix.join(posix.dirname(file), name) : name,
  );

const allLoadedBy = (file: string): ReadonlySet<string> => {
  const all = new Set([file]);
  // A Set is walked through to what is added meanwhile.
  for (const name of all) for (const next of name.startsWith('src/') ? loadedBy(name) : []) all.add(next);
  return all;
};

test('the first line waits for no client library and no schema', () => {
  const libraries = [...allLoadedBy('src/action/start.ts')].filter((name) => !/^(src\/|node:)/.test(name));

  // Secrets are found in a kubeconfig, and hidden before anything is said.
  expect(libraries.sort()).toEqual(['yaml']);
});

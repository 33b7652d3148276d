import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { listImportSpecifiers, readRepositoryFile } from '../../scripts/sources.ts';

/** Lists a file's imports, except `import type`, which loads nothing. */
const listRuntimeImports = (file: string): readonly string[] =>
  listImportSpecifiers(readRepositoryFile(file).replaceAll(/^import type [^;]*;/gm, '')).map((name) =>
    name.startsWith('.') ? posix.join(posix.dirname(file), name) : name,
  );

const listTransitiveRuntimeImports = (file: string): ReadonlySet<string> => {
  const modules = new Set([file]);
  // Iterating over a Set also visits the items that are added meanwhile.
  for (const name of modules)
    for (const next of name.startsWith('src/') ? listRuntimeImports(name) : []) modules.add(next);
  return modules;
};

test('the action loads no library except those that read a kubeconfig before its first log line', () => {
  const libraries = [...listTransitiveRuntimeImports('src/front-ends/action/start.ts')].filter(
    (name) => !/^(src\/|node:)/.test(name),
  );

  // Both are needed to find the secrets in a kubeconfig, and mask them before anything is logged.
  expect(libraries.sort()).toEqual(['@exodus/bytes/encoding-lite.js', 'yaml']);
});

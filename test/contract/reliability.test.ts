import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { files, root, textOf } from '../../scripts/sources.ts';

const page = textOf('docs/concepts/failure-modes.md');

/** The names of the suites in the list, by the files that the list imports. */
const suites = (): readonly string[] => {
  const index = textOf('test/e2e/suites/index.ts');
  const list = index.slice(index.indexOf('SUITES'));
  return [...index.matchAll(/^import \{ ([^}]+) \} from '\.\/([\w/-]+)\.ts';$/gm)]
    .filter(([, names = '']) => names.split(', ').some((name) => new RegExp(`\\b${name}\\b`).test(list)))
    .flatMap(([, , file = '']) => [...textOf(`test/e2e/suites/${file}.ts`).matchAll(/^ {2}name: '([\w-]+)',$/gm)])
    .map(([, name = '']) => name);
};

/** Rows of all tables that say what happens, as cells. */
const rowsOf = (text: string): readonly (readonly string[])[] =>
  text
    .split(/\n\n+/)
    .filter((block) => block.startsWith('| What happens |'))
    .flatMap((block) => block.trim().split('\n').slice(2))
    .map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );

const promises = rowsOf(page).map(([promise = '']) => promise);
const held = rowsOf(textOf('test/README.md')).map(([promise = '', tests = '']) => ({
  promise,
  tests: [...tests.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name),
}));

describe('what is promised when things go wrong', () => {
  test('is held by tests, promise by promise', () => {
    expect(promises.length).toBeGreaterThan(30);
    expect(held.map(({ promise }) => promise)).toEqual(promises);
    expect(new Set(promises).size).toBe(promises.length);
    expect(held.filter(({ tests }) => tests.length === 0)).toEqual([]);
  });

  test('is held by tests that exist', () => {
    const known = suites();
    const exists = (name: string): boolean =>
      name.startsWith('e2e ') ? known.includes(name.slice(4)) : existsSync(join(root, 'test', `${name}.test.ts`));
    const named = new Set(held.flatMap(({ tests }) => tests));

    expect(known).toEqual(expect.arrayContaining(['good', 'cancel']));
    expect([...named].filter((name) => !exists(name))).toEqual([]);
  });

  test('is measured by suites that exist', () => {
    const rows = [...textOf('docs/reference/benchmarks.md').matchAll(/^\| `(?:npm run e2e -- )?([a-z-]+)` \|/gm)];
    const known = suites();

    expect(rows.length).toBeGreaterThan(5);
    expect(rows.map(([, name = '']) => name).filter((name) => !known.includes(name))).toEqual([]);
  });

  test('is found from the README and from the other pages', () => {
    const linking = ['README.md', ...files('docs/**/*.md')].filter((file) =>
      /\]\([\w./]*failure-modes\.md/.test(textOf(file)),
    );

    expect(linking).toEqual(expect.arrayContaining(['README.md', 'docs/concepts/how-it-works.md']));
  });
});

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { listRepositoryFiles, REPOSITORY_ROOT, readRepositoryFile } from '../../scripts/sources.ts';

const failureModesPage = readRepositoryFile('docs/concepts/failure-modes.md');

/** Reads the names of the registered e2e suites from the files that suites/index.ts imports. */
const listE2eSuiteNames = (): readonly string[] => {
  const index = readRepositoryFile('test/e2e/suites/index.ts');
  const list = index.slice(index.indexOf('SUITES'));
  return [...index.matchAll(/^import \{ ([^}]+) \} from '\.\/([\w/-]+)\.ts';$/gm)]
    .filter(([, names = '']) => names.split(', ').some((name) => new RegExp(`\\b${name}\\b`).test(list)))
    .flatMap(([, , file = '']) => [
      ...readRepositoryFile(`test/e2e/suites/${file}.ts`).matchAll(/^ {2}name: '([\w-]+)',$/gm),
    ])
    .map(([, name = '']) => name);
};

/** Parses the rows of all tables whose first column is "What happens" into cells. */
const parseFailureModeRows = (text: string): readonly (readonly string[])[] =>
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

const failureModes = parseFailureModeRows(failureModesPage).map(([promise = '']) => promise);
const testsByFailureMode = parseFailureModeRows(readRepositoryFile('test/README.md')).map(
  ([promise = '', tests = '']) => ({
    promise,
    tests: [...tests.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name),
  }),
);

describe('the documented failure modes', () => {
  test('test/README.md lists tests for every documented failure mode', () => {
    expect(failureModes.length).toBeGreaterThan(30);
    expect(testsByFailureMode.map(({ promise }) => promise)).toEqual(failureModes);
    expect(new Set(failureModes).size).toBe(failureModes.length);
    expect(testsByFailureMode.filter(({ tests }) => tests.length === 0)).toEqual([]);
  });

  test('every test that is listed for a failure mode exists', () => {
    const known = listE2eSuiteNames();
    const exists = (name: string): boolean =>
      name.startsWith('e2e ')
        ? known.includes(name.slice(4))
        : existsSync(join(REPOSITORY_ROOT, 'test', `${name}.test.ts`));
    const referencedTests = new Set(testsByFailureMode.flatMap(({ tests }) => tests));

    expect(known).toEqual(expect.arrayContaining(['good', 'crash']));
    expect([...referencedTests].filter((name) => !exists(name))).toEqual([]);
  });

  test('the recovery results name only e2e suites that exist', () => {
    const section = readRepositoryFile('test/bench/results.md').split('\n## Recovery\n')[1]?.split('\n#')[0] ?? '';
    const rows = [...section.matchAll(/^\| `([a-z-]+)` \|/gm)];
    const known = listE2eSuiteNames();

    expect(rows.length).toBeGreaterThan(5);
    expect(rows.map(([, name = '']) => name).filter((name) => !known.includes(name))).toEqual([]);
  });

  test('the failure modes page is linked from the README and from how-it-works.md', () => {
    const linkingPages = ['README.md', ...listRepositoryFiles('docs/**/*.md')].filter((file) =>
      /\]\([\w./]*failure-modes\.md/.test(readRepositoryFile(file)),
    );

    expect(linkingPages).toEqual(expect.arrayContaining(['README.md', 'docs/concepts/how-it-works.md']));
  });
});

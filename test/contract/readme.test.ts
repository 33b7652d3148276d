import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { renderAccountYaml } from '../../scripts/account.ts';
import { findRouterDocs } from '../../scripts/doc-sections.ts';
import { FILES_WITH_GENERATED_TABLES, regenerateTables } from '../../scripts/docs.ts';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import { PRESET_NAMES } from '../../src/adapters/providers/presets/index.ts';
import { routers } from '../../src/adapters/routers/index.ts';
import { REASONS } from '../../src/base/model/reason.ts';
import { METRIC_KEYS } from '../../src/config/inputs/config-file-shape.ts';

const documents = listRepositoryFiles('*.md', 'docs/**/*.md');
const troubleshooting = readRepositoryFile('docs/operate/troubleshooting.md');
const outputsPage = readRepositoryFile('docs/reference/outputs.md');

describe('generated tables in the README and docs', () => {
  test.each(FILES_WITH_GENERATED_TABLES)('the generated tables in %s are up to date', (file) => {
    const text = readRepositoryFile(file);

    expect(text).toContain('<!-- generated:');
    expect(text).toBe(regenerateTables(text));
  });

  test('the generated docs/account.yaml is up to date', () => {
    expect(readRepositoryFile('docs/account.yaml')).toBe(renderAccountYaml());
  });

  test('regenerates a table that is out of date', () => {
    const outdated = outputsPage.replace('| `metric-failed` |', '| `metric-bad` |');

    expect(outdated).not.toBe(outputsPage);
    expect(regenerateTables(outdated)).toBe(outputsPage);
  });

  test('throws on a generated-table marker with an unknown name', () => {
    expect(() => regenerateTables('<!-- generated:nothing -->\n<!-- /generated -->')).toThrow('nothing');
  });

  test('the outputs page lists every reason code', () => {
    expect(Object.keys(REASONS).filter((code) => !outputsPage.includes(`\n| \`${code}\` |`))).toEqual([]);
  });
});

describe('the troubleshooting page', () => {
  test('the troubleshooting page has one row of advice for every reason code, and for no other code', () => {
    const codes = [...troubleshooting.matchAll(/^\| (`[^|]+`) \| \S.* \|$/gm)]
      .flatMap(([, cell = '']) => cell.replaceAll('`', '').split(', '))
      .filter((code) => code !== 'reason-code');

    expect(codes.sort()).toEqual(Object.keys(REASONS).sort());
  });
});

describe('action.yml and the documentation', () => {
  const action = parse(readRepositoryFile('action.yml'));

  /** Returns the first column of a generated table. */
  const listTableKeys = (page: string, table: string): readonly (string | undefined)[] => {
    const text = page.slice(page.indexOf(`<!-- generated:${table} -->`));
    return [...text.slice(0, text.indexOf('<!-- /generated -->')).matchAll(/^\| `([\w-]+)` /gm)].map((row) => row[1]);
  };

  test('the inputs page lists the inputs of action.yml, in the same order', () => {
    const headings = [...readRepositoryFile('docs/reference/inputs.md').matchAll(/^### `([\w-]+)`$/gm)].map(
      ([, name]) => name,
    );

    expect(headings).toEqual(Object.keys(action.inputs));
  });

  test('the outputs page lists the outputs of action.yml, in the same order', () => {
    expect(listTableKeys(outputsPage, 'outputs')).toEqual(Object.keys(action.outputs));
  });
});

describe('the documentation', () => {
  test('the docs mention only npm scripts that exist', () => {
    const scripts = Object.keys(JSON.parse(readRepositoryFile('package.json')).scripts);
    const mentions = documents.flatMap((file) =>
      [...readRepositoryFile(file).matchAll(/npm run ([a-z0-9:-]*[a-z0-9])/g)].map((match) => `${file}: ${match[1]}`),
    );

    expect(mentions.length).toBeGreaterThan(0);
    expect(mentions.filter((entry) => !scripts.includes(entry.split(': ')[1] ?? ''))).toEqual([]);
  });

  test('docs/routers has a page for every router, and no extra pages', () => {
    const pages = listRepositoryFiles('docs/routers/*.md').map((file) => posix.basename(file));
    const routerPages = new Set(routers.map(({ name }) => findRouterDocs(name).link.split('#')[0]));

    expect(pages).toEqual(['README.md', ...routerPages].sort());
  });

  test('the docs explain every metric key, every preset and both scrape sources', () => {
    const listMissingWords = (page: string, words: readonly string[]): readonly string[] =>
      words.filter((word) => !readRepositoryFile(page).includes(word)).map((word) => `${page}: ${word}`);

    expect([
      ...listMissingWords(
        'docs/metrics/prometheus.md',
        METRIC_KEYS.map((key) => `\`${key}`).filter(
          (key) => !readRepositoryFile('docs/metrics/queries.md').includes(key),
        ),
      ),
      ...listMissingWords(
        'docs/reference/presets.md',
        PRESET_NAMES.map((name) => `| \`${name}\` |`),
      ),
      ...listMissingWords('docs/metrics/scrape.md', ['`scrape`', '`scrape-router`']),
    ]).toEqual([]);
  });

  test('the index of design decisions lists every decision page', () => {
    const list = readRepositoryFile('docs/decisions/README.md');
    const pages = listRepositoryFiles('docs/decisions/*.md').filter((file) => !file.endsWith('README.md'));

    expect(pages.length).toBeGreaterThan(0);
    expect(pages.filter((file) => !list.includes(posix.basename(file)))).toEqual([]);
  });
});

import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { accountYaml } from '../../scripts/account.ts';
import { WITH_TABLES, withTables } from '../../scripts/docs.ts';
import { files, textOf } from '../../scripts/sources.ts';
import { METRIC_KEYS } from '../../src/config/inputs/config-file-shape.ts';
import { REASONS } from '../../src/model/reason.ts';
import { PRESET_NAMES } from '../../src/providers/presets/index.ts';
import { routers } from '../../src/routers/index.ts';
import { UNSUPPORTED_ROUTERS } from '../../src/routers/unsupported.ts';

const documents = files('*.md', 'docs/**/*.md');
const troubleshooting = textOf('docs/operate/troubleshooting.md');
const outputsPage = textOf('docs/reference/outputs.md');

describe('the tables of README and docs', () => {
  test.each(WITH_TABLES)('are those that the code makes: %s', (file) => {
    const text = textOf(file);

    expect(text).toContain('<!-- generated:');
    expect(text).toBe(withTables(text));
  });

  test('and the account of the quick start too', () => {
    expect(textOf('docs/account.yaml')).toBe(accountYaml());
  });

  test('are found out when they are old', () => {
    const old = outputsPage.replace('| `metric-failed` |', '| `metric-bad` |');

    expect(old).not.toBe(outputsPage);
    expect(withTables(old)).toBe(outputsPage);
  });

  test('fail on a table that nothing makes', () => {
    expect(() => withTables('<!-- generated:nothing -->\n<!-- /generated -->')).toThrow('nothing');
  });

  test('list every reason code', () => {
    expect(Object.keys(REASONS).filter((code) => !outputsPage.includes(`\n| \`${code}\` |`))).toEqual([]);
  });
});

describe('troubleshooting', () => {
  test('has one row with advice for every reason code, and for no other code', () => {
    const codes = [...troubleshooting.matchAll(/^\| (`[^|]+`) \| \S.* \|$/gm)]
      .flatMap(([, cell = '']) => cell.replaceAll('`', '').split(', '))
      .filter((code) => code !== 'reason-code');

    expect(codes.sort()).toEqual(Object.keys(REASONS).sort());
  });
});

describe('action.yml and the documentation', () => {
  const action = parse(textOf('action.yml'));

  /** The first cells of a generated table. */
  const rowsOf = (page: string, table: string): readonly (string | undefined)[] => {
    const text = page.slice(page.indexOf(`<!-- generated:${table} -->`));
    return [...text.slice(0, text.indexOf('<!-- /generated -->')).matchAll(/^\| `([\w-]+)` /gm)].map((row) => row[1]);
  };

  test('name the same inputs, in the same order', () => {
    const headings = [...textOf('docs/reference/inputs.md').matchAll(/^### `([\w-]+)`$/gm)].map(([, name]) => name);

    expect(headings).toEqual(Object.keys(action.inputs));
  });

  test('name the same outputs, in the same order', () => {
    expect(rowsOf(outputsPage, 'outputs')).toEqual(Object.keys(action.outputs));
  });
});

describe('documents', () => {
  test('name only npm scripts that exist', () => {
    const scripts = Object.keys(JSON.parse(textOf('package.json')).scripts);
    const named = documents.flatMap((file) =>
      [...textOf(file).matchAll(/npm run ([a-z0-9:-]*[a-z0-9])/g)].map((match) => `${file}: ${match[1]}`),
    );

    expect(named.length).toBeGreaterThan(0);
    expect(named.filter((entry) => !scripts.includes(entry.split(': ')[1] ?? ''))).toEqual([]);
  });

  test('of every router exist, and no other', () => {
    const pages = files('docs/routers/*.md').map((file) => posix.basename(file, '.md'));

    const refused = UNSUPPORTED_ROUTERS.flatMap(({ page }) => (page === undefined ? [] : [page]));

    expect(pages).toEqual(['README', ...routers.map(({ name }) => name), ...refused].sort());
  });

  test('explain every key of a metric, every preset and every source', () => {
    const missing = (page: string, words: readonly string[]): readonly string[] =>
      words.filter((word) => !textOf(page).includes(word)).map((word) => `${page}: ${word}`);

    expect([
      ...missing(
        'docs/metrics/prometheus.md',
        METRIC_KEYS.map((key) => `\`${key}`),
      ),
      ...missing(
        'docs/reference/presets.md',
        PRESET_NAMES.map((name) => `| \`${name}\` |`),
      ),
      ...missing('docs/metrics/scrape.md', ['`scrape`', '`scrape-router`']),
    ]).toEqual([]);
  });

  test('of every decision are in the list', () => {
    const list = textOf('docs/decisions/README.md');
    const pages = files('docs/decisions/*.md').filter((file) => !file.endsWith('README.md'));

    expect(pages.length).toBeGreaterThan(0);
    expect(pages.filter((file) => !list.includes(posix.basename(file)))).toEqual([]);
  });
});

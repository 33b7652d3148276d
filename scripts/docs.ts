// Generates the tables in README.md and docs/ from the data that the code itself uses. `npm run docs` runs it, and a
// test checks that the tables are up to date.
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ACTION_OUTPUTS } from '../src/config/inputs/outputs.ts';
import { REASONS } from '../src/model/reason.ts';
import { METRICS_PROVIDERS } from '../src/providers/index.ts';
import { METRICS_VENDORS } from '../src/providers/vendors/index.ts';
import { UNSUPPORTED_ROUTERS } from '../src/routers/unsupported.ts';
import { minimalRole } from './account.ts';
import { importGraph } from './import-graph.ts';
import { inputSections } from './inputs.ts';
import { fewRoutersTable, ROUTER_TABLES, refusedRoutes, routersTable } from './router-tables.ts';
import { ruleSections } from './rules.ts';
import { code, table } from './tables.ts';
import { verdictRows } from './verdicts.ts';

/** The files that contain generated tables, relative to the repository root. */
export const WITH_TABLES: readonly string[] = [
  'README.md',
  'docs/architecture.md',
  'docs/reference/inputs.md',
  'docs/concepts/canary-analysis.md',
  'docs/metrics/README.md',
  'docs/reference/outputs.md',
  'docs/reference/rbac.md',
  'docs/reference/rules.md',
  ...globSync('docs/routers/*.md', { cwd: join(import.meta.dirname, '..') })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => !UNSUPPORTED_ROUTERS.some(({ page }) => file === `docs/routers/${page}.md`))
    .sort(),
];

const renderOutputsTable = (): string =>
  table(
    ['Output', 'Meaning'],
    ACTION_OUTPUTS.map(({ name, description }) => [code(name), description]),
  );

const renderReasonCodesTable = (): string =>
  table(
    ['`reason-code`', 'Meaning'],
    Object.entries(REASONS).map(([name, meaning]) => [code(name), meaning]),
  );

const renderMetricsSourcesTable = (): string =>
  table(
    ['Source, by its input', 'Reads'],
    METRICS_PROVIDERS.map(({ name, title }) => [code(name), title]),
  );

const renderMetricsVendorsTable = (): string =>
  table(
    ['`store`', '`bucket`', '`delay`', 'Queries in one request', 'Further settings'],
    METRICS_VENDORS.map(({ name, bucketMs, delayMs, perRequest, settings }) => [
      `[${code(name)}](${name}.md)`,
      `${bucketMs / 1000}s`,
      `${delayMs / 1000}s`,
      `${perRequest}`,
      Object.keys(settings).map(code).join(', '),
    ]),
  );

const renderVerdictsTable = (): string => table(['Verdict', 'The sentence in the report'], verdictRows());

const TABLE_RENDERERS: Readonly<Record<string, () => string>> = {
  inputs: inputSections,
  outputs: renderOutputsTable,
  reasons: renderReasonCodesTable,
  role: minimalRole,
  imports: importGraph,
  rules: ruleSections,
  routers: () => fewRoutersTable('docs/routers/'),
  'all-routers': () => routersTable(''),
  'refused-routes': refusedRoutes,
  ...ROUTER_TABLES,
  sources: renderMetricsSourcesTable,
  stores: renderMetricsVendorsTable,
  verdicts: renderVerdictsTable,
};

/** Regenerates the content between each pair of markers. Throws on an unknown marker. */
export const withTables = (text: string): string =>
  text.replaceAll(/<!-- generated:([\w-]+) -->\n[\s\S]*?<!-- \/generated -->/g, (_, name: string) => {
    const render = TABLE_RENDERERS[name];
    if (render === undefined)
      throw new Error(`no table is called ${name} (known: ${Object.keys(TABLE_RENDERERS).join(', ')})`);
    return `<!-- generated:${name} -->\n\n${render()}\n\n<!-- /generated -->`;
  });

const regenerateTablesInFile = (file: string): void => {
  const path = join(import.meta.dirname, '..', file);
  writeFileSync(path, withTables(readFileSync(path, 'utf8')));
};

if (import.meta.main) WITH_TABLES.forEach(regenerateTablesInFile);

// Generates the tables in README.md and docs/ from the data that the code itself uses. `npm run docs` runs it, and a
// test checks that the tables are up to date.

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { METRICS_PROVIDERS } from '../src/adapters/providers/index.ts';
import { METRICS_VENDORS } from '../src/adapters/providers/vendors/index.ts';
import { REASONS } from '../src/base/model/reason.ts';
import { ACTION_OUTPUTS } from '../src/config/inputs/outputs.ts';
import { renderMinimalRole } from './account.ts';
import { renderDataPlaneTable } from './data-plane-table.ts';
import { findVendorDocs } from './doc-sections.ts';
import { renderImportGraph } from './import-graph.ts';
import { renderInputSections } from './inputs.ts';
import { renderLimitsTable } from './limits.ts';
import {
  ROUTER_TABLES,
  renderAllRoutersTable,
  renderReadmeRouters,
  renderUnsupportedRoutersTable,
} from './router-tables.ts';
import { renderRuleSections } from './rules.ts';
import { formatInlineCode, renderDocsTable } from './tables.ts';
import { buildVerdictRows } from './verdicts.ts';

/** The files that contain generated tables, relative to the repository root. */
export const FILES_WITH_GENERATED_TABLES: readonly string[] = [
  'README.md',
  'docs/architecture.md',
  'docs/reference/inputs.md',
  'docs/concepts/canary-analysis.md',
  'docs/metrics/README.md',
  'docs/metrics/vendors.md',
  'docs/concepts/router-blind-spots.md',
  'docs/reference/limits.md',
  'docs/reference/outputs.md',
  'docs/reference/rbac.md',
  'docs/reference/rules.md',
  ...globSync('docs/routers/*.md', { cwd: join(import.meta.dirname, '..') })
    .map((file) => file.replaceAll('\\', '/'))
    .sort(),
];

const renderOutputsTable = (): string =>
  renderDocsTable(
    ['Output', 'Meaning'],
    ACTION_OUTPUTS.map(({ name, description }) => [formatInlineCode(name), description]),
  );

const renderReasonCodesTable = (): string =>
  renderDocsTable(
    ['`reason-code`', 'Meaning'],
    Object.entries(REASONS).map(([name, meaning]) => [formatInlineCode(name), meaning]),
  );

const renderMetricsSourcesTable = (): string =>
  renderDocsTable(
    ['Source, by its input', 'Reads'],
    METRICS_PROVIDERS.map(({ name, title }) => [formatInlineCode(name), title]),
  );

const renderMetricsVendorsTable = (): string =>
  renderDocsTable(
    ['`store`', '`bucket`', '`delay`', 'Queries in one request', 'Further settings'],
    METRICS_VENDORS.map(({ name, bucketMs, delayMs, queriesPerRequest, settings }) => [
      `[${formatInlineCode(name)}](${findVendorDocs(name).link})`,
      `${bucketMs / 1000}s`,
      `${delayMs / 1000}s`,
      `${queriesPerRequest}`,
      Object.keys(settings).map(formatInlineCode).join(', '),
    ]),
  );

const renderVerdictsTable = (): string =>
  renderDocsTable(['Verdict', 'The sentence in the report'], buildVerdictRows());

const TABLE_RENDERERS: Readonly<Record<string, () => string>> = {
  inputs: renderInputSections,
  limits: renderLimitsTable,
  outputs: renderOutputsTable,
  reasons: renderReasonCodesTable,
  role: renderMinimalRole,
  imports: renderImportGraph,
  rules: renderRuleSections,
  routers: renderReadmeRouters,
  'all-routers': () => renderAllRoutersTable(''),
  'refused-routes': renderUnsupportedRoutersTable,
  ...ROUTER_TABLES,
  'data-planes': renderDataPlaneTable,
  sources: renderMetricsSourcesTable,
  stores: renderMetricsVendorsTable,
  verdicts: renderVerdictsTable,
};

/** Regenerates the content between each pair of markers. Throws on an unknown marker. */
export const regenerateTables = (text: string): string =>
  text.replaceAll(/<!-- generated:([\w-]+) -->\n[\s\S]*?<!-- \/generated -->/g, (_, name: string) => {
    const render = TABLE_RENDERERS[name];
    if (render === undefined)
      throw new Error(`unknown table: ${name} (known: ${Object.keys(TABLE_RENDERERS).join(', ')})`);
    return `<!-- generated:${name} -->\n\n${render()}\n\n<!-- /generated -->`;
  });

const regenerateTablesInFile = (file: string): void => {
  const path = join(import.meta.dirname, '..', file);
  writeFileSync(path, regenerateTables(readFileSync(path, 'utf8')));
};

if (import.meta.main) FILES_WITH_GENERATED_TABLES.forEach(regenerateTablesInFile);

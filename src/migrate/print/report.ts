import { markdownTable } from 'markdown-table';
import { createSecretFragmentRedactor } from '../../base/util/redact.ts';
import { findCredentialsInText } from '../../config/text/credentials.ts';
import { SUMMARY_SIZE_LIMIT } from '../../report/document.ts';
import { toMarkdownCodeBlock, toMarkdownInlineCode } from '../../report/escape.ts';
import { inlineMessage, toMarkdown } from '../../report/inline.ts';
import { renderCutoverScript } from '../cutover/script.ts';
import type { ConversionStatus, Row } from '../row.ts';
import type { ConvertedRelease, MigrationResult } from '../translate.ts';

const SECTION_TITLES: readonly (readonly [ConversionStatus, string])[] = [
  ['by-hand', 'Manual steps'],
  ['lost', 'Not supported'],
  ['changed', 'Changed behaviour'],
];

const WITHOUT_CONTROLLER_NOTES = [
  'A rollout starts from the workflow and lasts as long as its job. Changing the Deployment or a ConfigMap in another way does not start a canary.',
  'Missing data does not count as a failed check. The step waits, and rolls back after `no-data-timeout`.',
  'A bad version is rolled back immediately, not at the next interval.',
  'If the runner dies, the canary keeps its traffic until the watchdog, a sweep or the next run recovers it.',
];

const toMarkdownProse = (message: string): string => toMarkdown(inlineMessage(message));
const formatBulletList = (lines: readonly string[]): string =>
  lines.map((line) => `- ${toMarkdownProse(line)}`).join('\n');
const formatMarkdownTable = (rows: readonly (readonly string[])[]): string =>
  markdownTable(rows, { alignDelimiters: false });
const needsControllerCutover = ({ tool, files }: ConvertedRelease): boolean =>
  files.length > 0 && ['Flagger', 'Argo Rollouts'].includes(tool);

const formatConversionRowSourceLocation = ({ field }: Row): string =>
  `${toMarkdownInlineCode(field.formatLocation())} ${toMarkdownInlineCode(field.formatPath().replace(/^spec\./, ''))}`;

/**
 * Groups the migration report's rows of one status by their note, in file order. Fields with the same note share one
 * table row.
 */
const groupConversionRowsByNote = (
  rows: readonly Row[],
  status: ConversionStatus,
): readonly (readonly [note: string, places: readonly string[]])[] => {
  const locationsWithNotes = new Set(
    status === 'carried' ? rows.filter((row) => row.status !== status).map(formatConversionRowSourceLocation) : [],
  );
  const sortedRows = rows
    .filter((row) => row.status === status && !locationsWithNotes.has(formatConversionRowSourceLocation(row)))
    .sort((a, b) => a.field.formatLocation().localeCompare(b.field.formatLocation(), 'en', { numeric: true }));
  return [...Map.groupBy(sortedRows, (row) => row.text)].map(([note, noteRows]) => [
    note,
    [...new Set(noteRows.map(formatConversionRowSourceLocation))],
  ]);
};

/**
 * Renders the migration report's rows of one status as a table, or as indented lines for the log. Returns null if there
 * are none.
 */
const renderRowsWithStatus = (rows: readonly Row[], status: ConversionStatus, isForLog: boolean): string | null => {
  const groups = groupConversionRowsByNote(rows, status);
  if (groups.length === 0) return null;
  if (isForLog) return groups.map(([note, places]) => `${places.join('\n')}\n    ${toMarkdownProse(note)}`).join('\n');
  return formatMarkdownTable([
    ['Source', 'Notes'],
    ...groups.map(([note, places]) => [places.join('<br>'), toMarkdownProse(note)]),
  ]);
};

const renderConversionTables = ({ rows }: ConvertedRelease, isForLog: boolean): readonly string[] => {
  const blocks: string[] = [];
  for (const [status, title] of SECTION_TITLES) {
    const table = renderRowsWithStatus(rows, status, isForLog);
    if (table !== null) blocks.push(`#### ${title}`, table);
  }
  if (isForLog) return blocks;
  const convertedTable = renderRowsWithStatus(rows, 'carried', isForLog);
  if (convertedTable !== null) blocks.push(`<details><summary>Converted</summary>\n\n${convertedTable}\n\n</details>`);
  return blocks;
};

const renderCutoverSection = (migration: ConvertedRelease): readonly string[] => {
  const { cutover, tool } = migration;
  if (!needsControllerCutover(migration)) return [];
  const title = `#### Cutover from ${tool}`;
  const deletionWarning = `Do not simply delete the ${tool === 'Flagger' ? 'Canary' : 'Rollout'}, because that also deletes the serving pods.`;
  if (cutover === null)
    return [title, `${deletionWarning} Run \`migrate\` with \`from: cluster\` to get a cutover script.`];
  if (!cutover.ok)
    return [title, `⚠️ No cutover script was generated. ${toMarkdownProse(cutover.problem)} ${deletionWarning}`];
  const { manualTasksBefore, manualTasksAfter } = cutover.value;
  return [
    title,
    'Before:',
    formatBulletList([
      'Pause releases, and make sure there is capacity for a second set of pods.',
      ...manualTasksBefore,
    ]),
    'Save this script and run it with `sh`. It stops at the first failing command, and traffic is served at every point. After a failure, fix the cause and continue manually from that line.',
    toMarkdownCodeBlock(renderCutoverScript(cutover.value), 'sh'),
    'Afterwards:',
    formatBulletList([...manualTasksAfter, 'Run the workflow, review the plan, then remove `command: plan`.']),
  ];
};

const renderConvertedRelease = (migration: ConvertedRelease, isForLog: boolean): string => {
  const { name, tool, field, files, warnings } = migration;
  const blocks = [`### ${toMarkdownInlineCode(name)} from ${tool}, ${toMarkdownInlineCode(field.formatLocation())}`];
  if (files.length === 0) blocks.push('⛔ This release cannot be converted as it is.');
  for (const file of files) blocks.push(toMarkdownInlineCode(file.path), toMarkdownCodeBlock(file.text, 'yaml'));
  for (const warning of warnings) blocks.push(`⚠️ ${toMarkdownProse(warning)}`);
  blocks.push(...renderConversionTables(migration, isForLog), ...renderCutoverSection(migration));
  return blocks.join('\n\n');
};

const formatCountWithNoun = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export const formatMigrationHeadline = ({ migrations }: MigrationResult): string => {
  const convertedReleases = migrations.filter(({ files }) => files.length > 0);
  const manualStepCount = convertedReleases.reduce(
    (sum, { rows }) => sum + groupConversionRowsByNote(rows, 'by-hand').length,
    0,
  );
  const countPrefix = convertedReleases.length === migrations.length ? '' : `${convertedReleases.length} of `;
  return `${countPrefix}${formatCountWithNoun(migrations.length, 'release')} converted, with ${formatCountWithNoun(manualStepCount, 'manual step')}. Nothing was changed`;
};

/**
 * Masks credentials in a block of the migration report. The report never quotes credential fields, but a credential may
 * also appear in another field.
 */
const redactCredentials = (block: string): string => createSecretFragmentRedactor(findCredentialsInText(block))(block);

const renderMigrationReportBlocks = (result: MigrationResult, isForLog: boolean): readonly string[] => {
  const { migrations, skipped } = result;
  const blocks = [`⚪ **${formatMigrationHeadline(result)}**`];
  for (const migration of migrations) blocks.push(renderConvertedRelease(migration, isForLog));
  if (skipped.length > 0) {
    const lines = skipped.map(
      ({ location, reason }) => `- ${toMarkdownInlineCode(location)}: ${toMarkdownProse(reason)}`,
    );
    blocks.push(`### Not converted\n\n${lines.join('\n')}`);
  }
  if (migrations.some(needsControllerCutover)) {
    blocks.push(`### Without a controller\n\n${formatBulletList(WITHOUT_CONTROLLER_NOTES)}`);
  }
  return blocks.map(redactCredentials);
};

/** Renders as many whole releases as fit into the job summary's size limit. */
export const renderMigrationSummary = (result: MigrationResult): string => {
  const blocks: string[] = [];
  let remainingSize = SUMMARY_SIZE_LIMIT.maximum;
  for (const block of renderMigrationReportBlocks(result, false)) {
    remainingSize -= SUMMARY_SIZE_LIMIT.measure(block);
    if (remainingSize < 0) {
      blocks.push(
        '⚠️ The rest exceeds the job summary limit and is in the log. Set `deployment` to convert one release.',
      );
      break;
    }
    blocks.push(block);
  }
  return `${blocks.join('\n\n')}\n`;
};

/** Renders the migration report as Markdown without tables, whose rows would be too wide for a console. */
export const renderMigrationLog = (result: MigrationResult): string =>
  renderMigrationReportBlocks(result, true).slice(1).join('\n\n');

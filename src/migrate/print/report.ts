import { markdownTable } from 'markdown-table';
import { credentialsIn } from '../../config/text/credentials.ts';
import { SUMMARY_LIMIT } from '../../report/document.ts';
import { markdownCode, markdownFence } from '../../report/escape.ts';
import { prose, toMarkdown } from '../../report/inline.ts';
import { pieceRedactor } from '../../util/redact.ts';
import { scriptOf } from '../leave/order.ts';
import { pathText, placeOf } from '../read/field.ts';
import type { Fate, Row } from '../row.ts';
import type { Migration, Translation } from '../translate.ts';

const SECTION_TITLES: readonly (readonly [Fate, string])[] = [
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

const toMarkdownProse = (message: string): string => toMarkdown(prose(message));
const formatBulletList = (lines: readonly string[]): string =>
  lines.map((line) => `- ${toMarkdownProse(line)}`).join('\n');
const formatMarkdownTable = (rows: readonly (readonly string[])[]): string =>
  markdownTable(rows, { alignDelimiters: false });
const needsControllerCutover = ({ tool, files }: Migration): boolean =>
  files.length > 0 && ['Flagger', 'Argo Rollouts'].includes(tool);

const formatRowLocation = ({ field }: Row): string =>
  `${markdownCode(placeOf(field))} ${markdownCode(pathText(field).replace(/^spec\./, ''))}`;

/** Groups the rows of one status in file order. Fields with the same note share one table row. */
const groupRowsByNote = (
  rows: readonly Row[],
  fate: Fate,
): readonly (readonly [said: string, places: readonly string[]])[] => {
  const locationsWithNotes = new Set(
    fate === 'carried' ? rows.filter((row) => row.fate !== fate).map(formatRowLocation) : [],
  );
  const sortedRows = rows
    .filter((row) => row.fate === fate && !locationsWithNotes.has(formatRowLocation(row)))
    .sort((a, b) => placeOf(a.field).localeCompare(placeOf(b.field), 'en', { numeric: true }));
  return [...Map.groupBy(sortedRows, (row) => row.text)].map(([note, noteRows]) => [
    note,
    [...new Set(noteRows.map(formatRowLocation))],
  ]);
};

const renderConversionTables = ({ rows }: Migration, isForLog: boolean): readonly string[] => {
  const renderRowsWithStatus = (fate: Fate): readonly string[] => {
    const groups = groupRowsByNote(rows, fate);
    if (groups.length === 0) return [];
    if (isForLog)
      return [groups.map(([note, places]) => `${places.join('\n')}\n    ${toMarkdownProse(note)}`).join('\n')];
    return [
      formatMarkdownTable([
        ['Source', 'Notes'],
        ...groups.map(([note, places]) => [places.join('<br>'), toMarkdownProse(note)]),
      ]),
    ];
  };
  return [
    ...SECTION_TITLES.flatMap(([fate, title]) =>
      renderRowsWithStatus(fate).flatMap((block) => [`#### ${title}`, block]),
    ),
    ...(isForLog ? [] : renderRowsWithStatus('carried')).map(
      (block) => `<details><summary>Converted</summary>\n\n${block}\n\n</details>`,
    ),
  ];
};

const renderCutoverSection = (migration: Migration): readonly string[] => {
  const { leaving, tool } = migration;
  if (!needsControllerCutover(migration)) return [];
  const title = `#### Cutover from ${tool}`;
  const deletionWarning = `Do not simply delete the ${tool === 'Flagger' ? 'Canary' : 'Rollout'}, because that also deletes the serving pods.`;
  if (leaving === null)
    return [title, `${deletionWarning} Run \`migrate\` with \`from: cluster\` to get a cutover script.`];
  if (!leaving.ok)
    return [title, `⚠️ No cutover script was generated. ${toMarkdownProse(leaving.problem)} ${deletionWarning}`];
  const { before, after } = leaving.value;
  return [
    title,
    'Before:',
    formatBulletList(['Pause releases, and make sure there is capacity for a second set of pods.', ...before]),
    'Save this script and run it with `sh`. It stops at the first failing command, and traffic is served at every point. After a failure, fix the cause and continue manually from that line.',
    markdownFence(scriptOf(leaving.value), 'sh'),
    'Afterwards:',
    formatBulletList([...after, 'Run the workflow, review the plan, then remove `command: plan`.']),
  ];
};

const renderConvertedRelease = (migration: Migration, isForLog: boolean): string => {
  const { name, tool, field, files, warnings } = migration;
  return [
    `### ${markdownCode(name)} from ${tool}, ${markdownCode(placeOf(field))}`,
    ...(files.length === 0 ? ['⛔ This release cannot be converted as it is.'] : []),
    ...files.flatMap((file) => [markdownCode(file.path), markdownFence(file.text, 'yaml')]),
    ...warnings.map((warning) => `⚠️ ${toMarkdownProse(warning)}`),
    ...renderConversionTables(migration, isForLog),
    ...renderCutoverSection(migration),
  ].join('\n\n');
};

const formatCountWithNoun = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export const headlineOf = ({ migrations }: Translation): string => {
  const convertedReleases = migrations.filter(({ files }) => files.length > 0);
  const manualStepCount = convertedReleases.reduce((sum, { rows }) => sum + groupRowsByNote(rows, 'by-hand').length, 0);
  const countPrefix = convertedReleases.length === migrations.length ? '' : `${convertedReleases.length} of `;
  return `${countPrefix}${formatCountWithNoun(migrations.length, 'release')} converted, with ${formatCountWithNoun(manualStepCount, 'manual step')}. Nothing was changed`;
};

/** Credential fields are never quoted in the report. This masks credentials that appear in other fields. */
const redactCredentials = (block: string): string => pieceRedactor(credentialsIn(block))(block);

const renderMigrationReportBlocks = (translation: Translation, isForLog: boolean): readonly string[] => {
  const { migrations, skipped } = translation;
  return [
    `⚪ **${headlineOf(translation)}**`,
    ...migrations.map((migration) => renderConvertedRelease(migration, isForLog)),
    ...(skipped.length === 0
      ? []
      : [
          `### Not converted\n\n${skipped.map(({ place, why }) => `- ${markdownCode(place)}: ${toMarkdownProse(why)}`).join('\n')}`,
        ]),
    ...(migrations.some(needsControllerCutover)
      ? [`### Without a controller\n\n${formatBulletList(WITHOUT_CONTROLLER_NOTES)}`]
      : []),
  ].map(redactCredentials);
};

/** Renders as many whole releases as fit into the job summary's size limit. */
export const summaryOf = (translation: Translation): string => {
  const blocks = renderMigrationReportBlocks(translation, false);
  let remainingSize = SUMMARY_LIMIT.maximum;
  const fittingBlocks = blocks.filter((block) => {
    remainingSize -= SUMMARY_LIMIT.size(block);
    return remainingSize >= 0;
  });
  const truncationNotice =
    fittingBlocks.length < blocks.length
      ? ['⚠️ The rest exceeds the job summary limit and is in the log. Set `deployment` to convert one release.']
      : [];
  return `${[...fittingBlocks, ...truncationNotice].join('\n\n')}\n`;
};

/** Renders the migration report as Markdown without tables, whose rows would be too wide for a console. */
export const logOf = (translation: Translation): string =>
  renderMigrationReportBlocks(translation, true).slice(1).join('\n\n');

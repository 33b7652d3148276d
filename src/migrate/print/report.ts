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

const TITLES: readonly (readonly [Fate, string])[] = [
  ['by-hand', 'Manual steps'],
  ['lost', 'Not supported'],
  ['changed', 'Changed behaviour'],
];

const WITHOUT_CONTROLLER = [
  'A rollout starts from the workflow and lasts as long as its job. Changing the Deployment or a ConfigMap in another way does not start a canary.',
  'Missing data does not count as a failed check. The step waits, and rolls back after `no-data-timeout`.',
  'A bad version is rolled back immediately, not at the next interval.',
  'If the runner dies, the canary keeps its traffic until the watchdog, a sweep or the next run recovers it.',
];

const text = (message: string): string => toMarkdown(prose(message));
const bullets = (lines: readonly string[]): string => lines.map((line) => `- ${text(line)}`).join('\n');
const table = (rows: readonly (readonly string[])[]): string => markdownTable(rows, { alignDelimiters: false });
const hasController = ({ tool, files }: Migration): boolean =>
  files.length > 0 && ['Flagger', 'Argo Rollouts'].includes(tool);

const whereOf = ({ field }: Row): string =>
  `${markdownCode(placeOf(field))} ${markdownCode(pathText(field).replace(/^spec\./, ''))}`;

/** In file order. Fields with the same note share one row. */
const groupsOf = (
  rows: readonly Row[],
  fate: Fate,
): readonly (readonly [said: string, places: readonly string[]])[] => {
  const noted = new Set(fate === 'carried' ? rows.filter((row) => row.fate !== fate).map(whereOf) : []);
  const sorted = rows
    .filter((row) => row.fate === fate && !noted.has(whereOf(row)))
    .sort((one, other) => placeOf(one.field).localeCompare(placeOf(other.field), 'en', { numeric: true }));
  return [...Map.groupBy(sorted, (row) => row.text)].map(([said, all]) => [said, [...new Set(all.map(whereOf))]]);
};

const rowBlocks = ({ rows }: Migration, isForLog: boolean): readonly string[] => {
  const blockOf = (fate: Fate): readonly string[] => {
    const groups = groupsOf(rows, fate);
    if (groups.length === 0) return [];
    if (isForLog) return [groups.map(([said, places]) => `${places.join('\n')}\n    ${text(said)}`).join('\n')];
    return [table([['Source', 'Notes'], ...groups.map(([said, places]) => [places.join('<br>'), text(said)])])];
  };
  return [
    ...TITLES.flatMap(([fate, title]) => blockOf(fate).flatMap((block) => [`#### ${title}`, block])),
    ...(isForLog ? [] : blockOf('carried')).map(
      (block) => `<details><summary>Converted</summary>\n\n${block}\n\n</details>`,
    ),
  ];
};

const leavingBlocks = (migration: Migration): readonly string[] => {
  const { leaving, tool } = migration;
  if (!hasController(migration)) return [];
  const title = `#### Cutover from ${tool}`;
  const danger = `Do not simply delete the ${tool === 'Flagger' ? 'Canary' : 'Rollout'}, because that also deletes the serving pods.`;
  if (leaving === null) return [title, `${danger} Run \`migrate\` with \`from: cluster\` to get a cutover script.`];
  if (!leaving.ok) return [title, `⚠️ No cutover script was generated. ${text(leaving.problem)} ${danger}`];
  const { before, after } = leaving.value;
  return [
    title,
    'Before:',
    bullets(['Pause releases, and make sure there is capacity for a second set of pods.', ...before]),
    'Save this script and run it with `sh`. It stops at the first failing command, and traffic is served at every point. After a failure, fix the cause and continue manually from that line.',
    markdownFence(scriptOf(leaving.value), 'sh'),
    'Afterwards:',
    bullets([...after, 'Run the workflow, review the plan, then remove `command: plan`.']),
  ];
};

const migrationText = (migration: Migration, isForLog: boolean): string => {
  const { name, tool, field, files, warnings } = migration;
  return [
    `### ${markdownCode(name)} from ${tool}, ${markdownCode(placeOf(field))}`,
    ...(files.length === 0 ? ['⛔ This release cannot be converted as it is.'] : []),
    ...files.flatMap((file) => [markdownCode(file.path), markdownFence(file.text, 'yaml')]),
    ...warnings.map((warning) => `⚠️ ${text(warning)}`),
    ...rowBlocks(migration, isForLog),
    ...leavingBlocks(migration),
  ].join('\n\n');
};

const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`;

export const headlineOf = ({ migrations }: Translation): string => {
  const done = migrations.filter(({ files }) => files.length > 0);
  const tasks = done.reduce((sum, { rows }) => sum + groupsOf(rows, 'by-hand').length, 0);
  const some = done.length === migrations.length ? '' : `${done.length} of `;
  return `${some}${counted(migrations.length, 'release')} converted, with ${counted(tasks, 'manual step')}. Nothing was changed`;
};

/** Credential fields are never quoted. This masks credentials that appear in other fields. */
const withoutSecrets = (block: string): string => pieceRedactor(credentialsIn(block))(block);

const blocksOf = (translation: Translation, isForLog: boolean): readonly string[] => {
  const { migrations, skipped } = translation;
  return [
    `⚪ **${headlineOf(translation)}**`,
    ...migrations.map((one) => migrationText(one, isForLog)),
    ...(skipped.length === 0
      ? []
      : [
          `### Not converted\n\n${skipped.map(({ place, why }) => `- ${markdownCode(place)}: ${text(why)}`).join('\n')}`,
        ]),
    ...(migrations.some(hasController) ? [`### Without a controller\n\n${bullets(WITHOUT_CONTROLLER)}`] : []),
  ].map(withoutSecrets);
};

/** Whole releases only, as many as a job summary takes. */
export const summaryOf = (translation: Translation): string => {
  const all = blocksOf(translation, false);
  let room = SUMMARY_LIMIT.maximum;
  const shown = all.filter((block) => {
    room -= SUMMARY_LIMIT.size(block);
    return room >= 0;
  });
  const rest =
    shown.length < all.length
      ? ['⚠️ The rest exceeds the job summary limit and is in the log. Set `deployment` to convert one release.']
      : [];
  return `${[...shown, ...rest].join('\n\n')}\n`;
};

/** Markdown without tables, whose rows would be too wide for a console. */
export const logOf = (translation: Translation): string => blocksOf(translation, true).slice(1).join('\n\n');

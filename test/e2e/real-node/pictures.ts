// Draws docs/images/report.png and chat.png from a quick-start release on a real node.
//
//   node scripts/build.ts && node test/e2e/real-node/pictures.ts [LOGS]
//
// With LOGS, the folder of an earlier `npm run e2e:node -- report`, the release is not repeated.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { micromark } from 'micromark';
import { saveScreenshot } from '../harness/browser.ts';
import { renderSlackThreadsHtml } from '../receivers/chat.ts';
import { REPORT_TAG } from './report.ts';

const IMAGES_FOLDER = join(import.meta.dirname, '../../../docs/images');

const STYLE = `body { font: 14px/1.5 sans-serif; color: #1f2328; margin: 16px }
  h3 { font-size: 17px; margin: 0 0 14px } p, ul, table { margin: 0 0 14px } li + li { margin-top: 4px } a { color: #0969da }
  code { font: 85% monospace; background: #eff1f3; border-radius: 6px; padding: 2px 5px }
  pre { background: #f6f8fa; padding: 12px; white-space: pre-wrap } pre code { background: none; padding: 0 }
  table { border-collapse: collapse } td { border: 1px solid #d1d9e0; padding: 4px 12px } td p { margin: 0 }
  tr:first-child { font-weight: bold }`;

const renderMarkdown = (markdown: string): string => micromark(markdown, { allowDangerousHtml: true });

/** Renders a Markdown table by hand, because CommonMark has no tables. */
const renderTableHtml = (table: string): string => {
  const [head = '', , ...rows] = table.trim().split('\n');
  const splitCells = (row: string): readonly string[] => row.slice(1, -1).split('|');
  const renderRow = (row: string): string =>
    `<tr>${splitCells(row)
      .map((cell) => `<td>${renderMarkdown(cell)}</td>`)
      .join('')}</tr>`;
  return `<table>${[head, ...rows].map(renderRow).join('')}</table>\n`;
};

/** Renders the job summary with its details folded, as in the pull request comment. */
const renderReportHtml = (summary: string): string => {
  const [overview = '', ...details] = summary.split(/^#### /m);
  const folded = details.map((text) => `<details><summary>${text.split('\n')[0]}</summary></details>`);
  return `<!doctype html><meta charset="utf-8"><style>${STYLE}</style>${renderMarkdown(overview.replace(/(?:^\|.*\n)+/gm, renderTableHtml))}${folded.join('')}`;
};

const runReportCaseForLogs = (): string => {
  const logs = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-pictures-'));
  execFileSync(process.execPath, [join(import.meta.dirname, 'run.ts'), 'report', '--logs', logs], { stdio: 'inherit' });
  return logs;
};

const logs = process.argv[2] ?? runReportCaseForLogs();
const readCaseFile = (name: string): string => fs.readFileSync(join(logs, 'report', name), 'utf8');
const device = { viewport: { width: 900, height: 100 }, deviceScaleFactor: 1.5 };
await saveScreenshot(
  { html: renderReportHtml(readCaseFile(`${REPORT_TAG}.summary.md`)) },
  join(IMAGES_FOLDER, 'report.png'),
  device,
);
await saveScreenshot(
  { html: renderSlackThreadsHtml(JSON.parse(readCaseFile('slack.json'))) },
  join(IMAGES_FOLDER, 'chat.png'),
  device,
);
// If `pngquant` is installed, it shrinks the files to a third of their size.
spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', 'report.png', 'chat.png'], { cwd: IMAGES_FOLDER });

// Draws docs/images/live-view.png: the terminal of `canary-rollout run` on a real node.
//
//   node scripts/build.ts && node test/e2e/real-node/cli-picture.ts [LOGS]
//
// With LOGS, the folder of an earlier `npm run e2e:node -- cli-run`, the release is not repeated.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import xterm, { type IBufferCell, type IBufferLine } from '@xterm/headless';
import { saveScreenshot } from '../harness/browser.ts';
import { SCREEN } from './shell.ts';

const PICTURE_PATH = join(import.meta.dirname, '../../../docs/images/live-view.png');
/** Covers the live view, and the last lines of the event log above it. */
const SHOWN_LINE_COUNT = 19;
const COLOURS = ['#484f58', '#ff7b72', '#3fb950', '#e3b341', '#58a6ff', '#bc8cff', '#39c5cf', '#b1bac4'];

const STYLE = `body { margin: 0; padding: 18px 20px; background: #0d1117; color: #e6edf3 }
  pre { margin: 0; font: 14px/1.4 "DejaVu Sans Mono", "Liberation Mono", monospace }`;

const renderCellHtml = (cell: IBufferCell): string => {
  const style = [
    cell.isFgPalette() ? `color:${COLOURS[cell.getFgColor() % 8]}` : '',
    cell.isBold() ? 'font-weight:bold' : '',
    cell.isDim() ? 'opacity:.6' : '',
  ];
  const text = (cell.getChars() || ' ').replace(/[&<]/g, (character) => `&#${character.charCodeAt(0)};`);
  return `<span style="${style.join(';')}">${text}</span>`;
};

const renderLineHtml = (line: IBufferLine): string =>
  Array.from({ length: line.length }, (_, column) => line.getCell(column))
    .map((cell) => (cell === undefined || cell.getWidth() === 0 ? '' : renderCellHtml(cell)))
    .join('');

const runCliCaseForLogs = (): string => {
  const logs = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-pictures-'));
  execFileSync(process.execPath, [join(import.meta.dirname, 'run.ts'), 'cli-run', '--logs', logs], {
    stdio: 'inherit',
  });
  return logs;
};

const ansiRecording = fs.readFileSync(join(process.argv[2] ?? runCliCaseForLogs(), 'cli-run/live-view.ansi'));
const terminal = new xterm.Terminal({ cols: SCREEN.columns, rows: SCREEN.rows, allowProposedApi: true });
await new Promise<void>((resolve) => terminal.write(ansiRecording, resolve));
const { active } = terminal.buffer;
const end = active.baseY + active.cursorY;
const lines = Array.from(
  { length: SHOWN_LINE_COUNT },
  (_, index) => active.getLine(end - SHOWN_LINE_COUNT + index) ?? [],
).flat();
const visibleLines = lines.slice(lines.findIndex(({ isWrapped }) => !isWrapped));
const html = `<!doctype html><meta charset="utf-8"><style>${STYLE}</style><pre>${visibleLines.map(renderLineHtml).join('\n')}</pre>`;
await saveScreenshot({ html }, PICTURE_PATH, { viewport: { width: 980, height: 100 }, deviceScaleFactor: 1.5 });
// If `pngquant` is installed, it shrinks the file to a third of its size.
spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', PICTURE_PATH]);

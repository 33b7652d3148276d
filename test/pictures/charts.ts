// Renders the golden charts in Chromium, in light and dark, checks where their lines are drawn, and saves screenshots.
//
//   npx node test/pictures/charts.ts [MERMAID_JS]
//
// MERMAID_JS is the `dist/mermaid.min.js` of another Mermaid version. A `mermaid` block with the word `info` in a comment
// shows which version GitHub uses.
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withBrowserPage } from '../e2e/harness/browser.ts';
import { createResultRecorder } from '../e2e/harness/claims.ts';
import { COMMENT_VIEWPORT, showMarkdown } from './markdown.ts';
import { type ChartData, readCharts } from './mermaid.ts';

/** Reads each line's x values back from the picture, using the positions and labels of the first two ticks. */
const READ_DRAWN_X_SCRIPT = `[...document.querySelectorAll('svg')].map((svg) => {
  const listPixels = (path) => [...path.getAttribute('d').matchAll(/[ML] ?([-\\d.]+)/g)].map(([, x]) => Number(x));
  const [zero, tick] = [...svg.querySelectorAll('.bottom-axis .ticks path')].map((path) => listPixels(path)[0]);
  const tickValue = Number(svg.querySelectorAll('.bottom-axis .label text')[1].textContent);
  return [...svg.querySelectorAll('.plot path')].flatMap(listPixels).map((x) => ((x - zero) / (tick - zero)) * tickValue);
})`;

const isDrawnAsWritten = ({ lines, xMax }: ChartData, drawn: readonly number[]): boolean => {
  const written = lines.flatMap(({ x }) => x);
  return (
    drawn.length === written.length &&
    written.every((x, index) => Math.abs(x - (drawn[index] ?? Number.NaN)) < xMax / 500)
  );
};

const markdown = readFileSync(join(import.meta.dirname, '../unit/report/golden/charts.golden.md'), 'utf8');
const folder = mkdtempSync(join(tmpdir(), 'canary-rollout-charts-'));
const recorder = createResultRecorder(console.log);
await withBrowserPage({ viewport: COMMENT_VIEWPORT }, async (page) => {
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await showMarkdown(page, markdown, process.argv[2]);
    await page.screenshot({ path: join(folder, `${colorScheme}.png`), fullPage: true });
    const drawn = await page.evaluate<number[][]>(READ_DRAWN_X_SCRIPT);
    for (const [index, chart] of readCharts(markdown).entries())
      recorder
        .of(colorScheme)
        .claim('each point is drawn at its time', isDrawnAsWritten(chart, drawn[index] ?? []), chart.title);
  }
});
console.log(`${recorder.passed()} passed, ${recorder.failed()} failed. Screenshots: ${folder}`);
process.exitCode = recorder.failed() === 0 && recorder.passed() > 0 ? 0 : 1;

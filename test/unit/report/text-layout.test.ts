import { describe, expect, test } from 'vitest';
import { renderJobSummary } from '../../../src/report/comment.ts';
import { markdownToPlainText } from '../../../src/report/plain-text.ts';
import { formatTextTable, measureText, wrapText } from '../../../src/report/text-layout.ts';
import { REPORT_FIXTURES } from '../../fakes/report-fixtures.ts';
import { OPEN_ROLLOUT_FIXTURES } from './open-rollout-fixtures.ts';

const LONG_NAME = 'checkout-payment-reconciliation-worker-for-the-european-region';
const CODE_BLOCK = /^(`{3,})\w*\n[\s\S]*?\n\1$/gm;
const TABLE = /(?:^\|.*\|\n)+/gm;

const REPORTS = Object.entries({ ...REPORT_FIXTURES, ...OPEN_ROLLOUT_FIXTURES }).map(
  ([name, { situation, now, pods = [] }]) =>
    [
      name,
      renderJobSummary(situation, { now, journal: [], pods, showsPodLogs: true }).replace(CODE_BLOCK, ''),
    ] as const,
);

const listCodeSpans = (markdown: string): readonly string[] =>
  (markdown.match(/`[^`\n]+`|<code>.*?<\/code>/g) ?? []).map((code) => markdownToPlainText(code));

/** Only a line with a single word or command may be too wide. */
const listOverflowingLines = (markdown: string, width: number, limit = width): readonly string[] => {
  const spans = listCodeSpans(markdown).toSorted((a, b) => b.length - a.length);
  return markdownToPlainText(markdown, width)
    .split('\n')
    .filter((line) => measureText(line) > limit)
    .filter((line) => /\w.* .*\w/.test(spans.reduce((rest, code) => rest.replaceAll(code, 'code'), line)));
};

describe('every report as plain text', () => {
  test.each(REPORTS)('"%s" fits the width, and keeps its words and commands whole', (_, report) => {
    for (const markdown of [report, report.replaceAll('checkout', LONG_NAME)]) {
      for (const table of markdown.match(TABLE) ?? [])
        expect(listOverflowingLines(table, Number.POSITIVE_INFINITY, 100)).toEqual([]);
      expect(listOverflowingLines(markdown, 80)).toEqual([]);

      const content = markdown.replace(/^\|.*\n\|[ :|-]+$/gm, '').replaceAll('|', ' ');
      const parts = [...markdownToPlainText(content).split(/\s+/), ...listCodeSpans(content)];
      const text = markdownToPlainText(markdown, 80);
      expect(parts.filter((part) => !text.includes(part))).toEqual([]);
    }
  });

  test('the tables of status and sweep match their golden file at 80 and 100 columns', async () => {
    const reports = REPORTS.filter(([name]) => ['status', 'sweep'].includes(name));
    const texts = [80, 100].flatMap((width) => reports.map(([, markdown]) => markdownToPlainText(markdown, width)));

    await expect(`${texts.join('\n\n')}\n`).toMatchFileSnapshot('golden/terminal-tables.golden.txt');
  });
});

describe('wrapText', () => {
  test.each([
    ['a log line', '10:00:00  one two three', '10:00:00  one two\n          three'],
    ['a shell comment', '  # 1. one two three four', '  # 1. one two three\n  #    four'],
    ['a quoted command', 'Run `tool get pods -n shop` now', 'Run\n`tool get pods -n shop`\nnow'],
    ['a bare command', 'Run: kubectl get pods -n shop', 'Run:\nkubectl get pods -n shop'],
    ['an indented command', '  aws eks create-access-entry', '  aws eks create-access-entry'],
    ['coloured text', '\x1b[1mone two three four\x1b[22m', '\x1b[1mone two three four\x1b[22m'],
  ])('keeps %s usable at 20 columns', (_, text, wrapped) => {
    expect(wrapText(text, 20)).toBe(wrapped);
  });
});

test('a column that does not fit and a cell without a header go below their row', () => {
  const url = 'https://ci.example/jobs/1234';
  const table = [
    ['', 'NAME', 'LINK', 'BY'],
    ['✅', 'web', url, 'ada', 'a note'],
    ['🔴', 'cart', '-', 'bob'],
  ];

  expect(formatTextTable(table, 40).split('\n')).toEqual([
    '    NAME  BY',
    '✅  web   ada',
    `      LINK: ${url}`,
    '      a note',
    '🔴  cart  bob',
  ]);
});

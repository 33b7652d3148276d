// Reads the charts of a report with the real Mermaid's parser, without a browser.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createContext, runInContext } from 'node:vm';

/** Mermaid's own single-file build, which leaves out only diagram types that the report does not use. */
export const MERMAID_PATH = fileURLToPath(import.meta.resolve('@mermaid-js/tiny/dist/mermaid.tiny.js'));

export const listChartSources = (markdown: string): readonly string[] =>
  [...markdown.matchAll(/^```mermaid\n([\s\S]*?)\n```$/gm)].map(([, source = '']) => source);

interface MermaidParser {
  /** Rejects if the source has a syntax error. */
  parse(source: string): Promise<{ readonly diagramType: string }>;
}

/** Without a DOM, Mermaid's DOMPurify is a function that has no methods. The parser calls these two for titles. */
const DOMPURIFY_MOCK = 'Object.assign(Function.prototype, { addHook() {}, sanitize: (text) => text });';

export const loadMermaidParser = (): MermaidParser => {
  const context = createContext({ structuredClone });
  runInContext(DOMPURIFY_MOCK, context);
  runInContext(readFileSync(MERMAID_PATH, 'utf8'), context);
  return context['mermaid'];
};

export interface ChartData {
  readonly title: string;
  readonly xMax: number;
  readonly lines: readonly { readonly x: readonly number[]; readonly y: readonly number[] }[];
}

/** Reads the points that each chart is meant to show. Stable's lines come before the canary's. */
export const readCharts = (markdown: string): readonly ChartData[] =>
  listChartSources(markdown).map((source) => ({
    title: /^title "(.*)"$/m.exec(source)?.[1] ?? '',
    xMax: Number(source.split(' ').at(-1)),
    lines: [...source.matchAll(/^x-axis (\[.*)\nline (.*)$/gm)].map(([, x = '', y = '']) => ({
      x: JSON.parse(x).map(Number),
      y: JSON.parse(y),
    })),
  }));

/**
 * The comment's Markdown as words with their styles, so that a chat says what the pull request says. Text of others is in
 * entities or in code there (escape.ts): every other sign is ours.
 */
import { type Block, type Line, plainLine, type Words } from '../../rollout/model/notification.ts';
import { withoutEntities } from '../plain-text.ts';

export const words = (text: string, style: Partial<Words> = {}): Words => ({
  text,
  isBold: false,
  isCode: false,
  url: null,
  ...style,
});

const MARKUP = /(`[^`]+`|<code>.*?<\/code>|\[[^\]`]*\]\(https?:[^)\s]+\)|\*\*|<\/?sub>)/;

const wordsOf = (markup: string): Words => {
  if (markup.startsWith('`')) return words(markup.slice(1, -1), { isCode: true });
  if (markup.startsWith('<code>')) return words(withoutEntities(markup.slice(6, -7)), { isCode: true });
  const [, text = '', url = null] = /^\[(.*)\]\((.*)\)$/.exec(markup) ?? [];
  return words(withoutEntities(text), { url });
};

const lineOf = (markdown: string): Line => {
  let isBold = false;
  const pieces = markdown.replace(/^#+ /, '').replace(/^- /, '• ').split(MARKUP);
  return pieces.flatMap((piece, index) => {
    if (piece === '**') isBold = !isBold;
    const one = index % 2 === 0 ? words(withoutEntities(piece)) : wordsOf(piece);
    return one.text === '' ? [] : [{ ...one, isBold }];
  });
};

const cellsOf = (row: string): readonly Line[] =>
  row
    .slice(1, -1)
    .split('|')
    .map((cell) => lineOf(cell.trim()));

const SPEAKS_FOR_ITSELF = ['', 'weight', 'verdict'];

const labelled = (head: string, cell: Line): Line => {
  const [canary, stable] = plainLine(cell).split(' · ');
  if (head.endsWith(' · stable') && stable !== undefined)
    return [words(`${head.replace(/ · stable$/, '')} ${canary}, stable ${stable}`)];
  // `5 % passed` would read as a share of requests.
  if (head === 'weight') return [words('at '), ...cell];
  return SPEAKS_FOR_ITSELF.includes(head) ? cell : [words(`${head} `), ...cell];
};

/** No table fits a phone: each row is a line, with its verdict in front and the heads beside its numbers. */
const rowLines = ([top = '', , ...rows]: readonly string[]): readonly Line[] => {
  const heads = cellsOf(top).map(plainLine);
  return rows.map((row) => {
    const cells = cellsOf(row)
      .map((cell, index) => ({ head: heads[index] ?? '', cell }))
      .map((one) => (one.head === '' && one.cell.length === 0 ? { ...one, cell: [words('▫️')] } : one))
      .filter(({ cell }) => cell.length > 0);
    const front = cells.filter(({ head }) => SPEAKS_FOR_ITSELF.includes(head));
    return [...front, ...cells.filter((one) => !front.includes(one))].flatMap(({ head, cell }, index) => [
      ...(index === 0 ? [] : [words(index >= front.length ? ' · ' : head === 'verdict' ? ': ' : ' ')]),
      ...labelled(head, cell),
    ]);
  });
};

/** A fence, which may hold empty lines, or the lines up to an empty one or a fence. */
const CHUNK = /^(`{3,})\w*\n([\s\S]*?)\n\1$|^.+(?:\n(?!```).+)*/gm;

/** Without what is folded, and without the small print. */
export const shownOf = (comment: string): { readonly headline: Line; readonly blocks: readonly Block[] } => {
  const [first, ...chunks] = comment.matchAll(CHUNK);
  let isFolded = false;
  const blocks = chunks.flatMap(([chunk, , code]): readonly Block[] => {
    if (/^<\/?details>/.test(chunk)) isFolded = chunk.startsWith('<details>');
    if (isFolded || /^<(?:sub>|\/details>|!--)/.test(chunk)) return [];
    if (code !== undefined) return code === '' ? [] : [{ kind: 'code', text: code }];
    const lines = chunk.split('\n');
    return [{ kind: 'lines', lines: chunk.startsWith('|') ? rowLines(lines) : lines.map(lineOf) }];
  });
  return { headline: lineOf(first?.[0] ?? ''), blocks };
};

import { describe, expect, test } from 'vitest';
import { escapeMarkdownText, toMarkdownCodeBlock } from '../../../src/report/escape.ts';
import { boldText, inlineCode, inlineText, toMarkdown } from '../../../src/report/inline.ts';
import { markdownToPlainText } from '../../../src/report/plain-text.ts';

const HOSTILE_TEXT = 'a|b `c` <img src=x> @mona #12 **b** [l](https://evil.invalid) &#42; &amp;';

describe('markdownToPlainText', () => {
  test('removes Markdown and entities for the job log, and leaves untrusted text unchanged', () => {
    expect(
      markdownToPlainText(
        `### ${toMarkdown(inlineText`${boldText(inlineText`Now`)}: ${inlineCode('shop/web')} ${HOSTILE_TEXT}`)}`,
      ),
    ).toBe(`Now: shop/web ${HOSTILE_TEXT}`);
  });

  test('keeps the content of a code block unchanged in the job log', () => {
    const yaml = 'rules:\n  - { a: "**b**" }\n    # &#42; `c` | d';

    expect(markdownToPlainText(`Apply this:\n\n${toMarkdownCodeBlock(yaml, 'yaml')}\n\nthen run`)).toBe(
      `Apply this:\n\n${yaml}\n\nthen run`,
    );
  });

  test('aligns table columns in the job log', () => {
    expect(
      markdownToPlainText(`| step | weight |\n| -: | - |\n| 1 | ${escapeMarkdownText('a|b')} |\n| 20 | \`c\` |`),
    ).toBe('  step  weight\n  1     a|b\n  20    c');
  });
});

import { describe, expect, test } from 'vitest';
import { escapeMarkdownText, toMarkdownCodeBlock } from '../../../src/report/escape.ts';
import { boldText, inlineCode, inlineText, inlineTextToMarkdown } from '../../../src/report/inline.ts';
import { markdownToPlainText } from '../../../src/report/plain-text.ts';

const EVIL = 'a|b `c` <img src=x> @mona #12 **b** [l](https://evil.invalid) &#42; &amp;';

describe('a report in the job log', () => {
  test('has neither Markdown nor entities, and text of others as it is', () => {
    expect(
      markdownToPlainText(
        `### ${inlineTextToMarkdown(inlineText`${boldText(inlineText`Now`)}: ${inlineCode('shop/web')} ${EVIL}`)}`,
      ),
    ).toBe(`Now: shop/web ${EVIL}`);
  });

  test('keeps what is to be pasted as it stands', () => {
    const yaml = 'rules:\n  - { a: "**b**" }\n    # &#42; `c` | d';

    expect(markdownToPlainText(`Apply this:\n\n${toMarkdownCodeBlock(yaml, 'yaml')}\n\nthen run`)).toBe(
      `Apply this:\n\n${yaml}\n\nthen run`,
    );
  });

  test('has the columns of a table below each other', () => {
    expect(
      markdownToPlainText(`| step | weight |\n| -: | - |\n| 1 | ${escapeMarkdownText('a|b')} |\n| 20 | \`c\` |`),
    ).toBe('  step  weight\n  1     a|b\n  20    c');
  });
});

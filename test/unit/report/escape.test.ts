import { describe, expect, test } from 'vitest';
import {
  escapeCommentMarkerText,
  escapeMarkdownText,
  revealInvisibleCharacters,
  toMarkdownCodeBlock,
  toMarkdownInlineCode,
  toSafeLinkUrl,
  toSafeSingleLine,
  truncateWithEllipsis,
} from '../../../src/report/escape.ts';

describe('escaping of text for Markdown', () => {
  test.each([
    ['a|b', 'a&#124;b'],
    ['`x`', '&#96;x&#96;'],
    ['<img src=x onerror=alert(1)>', '&#60;img src=x onerror=alert(1)&#62;'],
    ['one\ntwo\r\nthree', 'one two three'],
    ['@mona', '@&#8203;mona'],
    ['#123 and a/b#4', '#&#8203;123 and a/b#&#8203;4'],
    ['GH-7', 'GH-&#8203;7'],
    ['https://a.invalid www.a.invalid', 'https:&#8203;//a.invalid &#8203;www.a.invalid'],
    ['[a](javascript:b)', '&#91;a&#93;(javascript:b)'],
    ['# title', '#&#8203; title'],
    ['- item', '&#8203;- item'],
    ['1. item', '&#8203;1. item'],
    ['---', '&#8203;---'],
    ['**b** _i_ ~~s~~', '&#42;&#42;b&#42;&#42; &#95;i&#95; &#126;&#126;s&#126;&#126;'],
    ['$x$', '&#36;x&#36;'],
    ['&lt;', '&#38;lt;'],
    ['\u202egpj.exe', '⟨U+202E⟩gpj.exe'],
    ['a\u200bb\ufeff', 'a⟨U+200B⟩b⟨U+FEFF⟩'],
    ['\u0000\u0007', '⟨U+0000⟩⟨U+0007⟩'],
    ['\u001b[31mred\u001b[0m', 'red'],
    ['\ud83d', '\ufffd'],
    ['plain-text 1.4.2, 5 % (ok)', 'plain-text 1.4.2, 5 % (ok)'],
  ])('escapes %j as %j', (hostile, safe) => {
    expect(escapeMarkdownText(hostile)).toBe(safe);
  });

  test('truncates long text with an ellipsis, and never inside a surrogate pair', () => {
    expect(truncateWithEllipsis('abcdef', 4)).toBe('abc…');
    expect(truncateWithEllipsis('ab😀cd', 4)).toBe('ab…');
    expect(toSafeSingleLine('x'.repeat(1000))).toHaveLength(400);
  });
});

describe('toMarkdownInlineCode', () => {
  test('uses plain backticks for inline code without a backtick or pipe', () => {
    expect(toMarkdownInlineCode('ghcr.io/acme/checkout:1.4.2')).toBe('`ghcr.io/acme/checkout:1.4.2`');
    expect(toMarkdownInlineCode('<img>')).toBe('`<img>`');
    expect(toMarkdownInlineCode('@mona #1')).toBe('`@mona #1`');
  });

  test('uses <code> with HTML entities for inline code that contains a backtick or pipe', () => {
    expect(toMarkdownInlineCode('a`b|c')).toBe('<code>a&#96;b&#124;c</code>');
    expect(toMarkdownInlineCode('`</code><img>')).toBe('<code>&#96;&#60;/code&#62;&#60;img&#62;</code>');
  });

  test('renders blank inline code as an empty string', () => {
    expect(toMarkdownInlineCode(' \n ')).toBe('');
  });
});

describe('code blocks', () => {
  test('uses a code fence longer than any run of backticks inside it', () => {
    expect(toMarkdownCodeBlock('a\n````\nb')).toBe('`````\na\n````\nb\n`````');
    expect(toMarkdownCodeBlock('a', 'sh')).toBe('```sh\na\n```');
  });

  test('keeps line breaks and reveals invisible characters', () => {
    expect(revealInvisibleCharacters('a\r\nb\u2028c')).toBe('a\nb⟨U+2028⟩c');
  });
});

describe('link URLs and comment markers', () => {
  test('links only web URLs, and encodes characters that would end the link early', () => {
    expect(toSafeLinkUrl('javascript:alert(1)')).toBeNull();
    expect(toSafeLinkUrl('not a url')).toBeNull();
    expect(toSafeLinkUrl('https://a.invalid/x)](y <z>|`')).toBe('https://a.invalid/x%29%5D%28y%20%3Cz%3E%7C%60');
    expect(toSafeLinkUrl('https://a.invalid/o_r/runs/1')).toBe('https://a.invalid/o_r/runs/1');
  });

  test('escapes text that would close a comment marker, and keeps different names distinct', () => {
    expect(escapeCommentMarkerText('shop/checkout-v2')).toBe('shop/checkout-v2');
    expect(escapeCommentMarkerText('a--><img>')).not.toMatch(/-->|[<>]/);
    expect(escapeCommentMarkerText('a>b')).not.toBe(escapeCommentMarkerText('a<b'));
  });
});

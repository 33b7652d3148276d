import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { getActionSourceUrl, withDocsLinks } from '../../../src/report/docs-links.ts';
import { REPORT_FIXTURES } from '../../fakes/report-fixtures.ts';

const RUNNER_ENV = {
  GITHUB_SERVER_URL: 'https://git.example',
  GITHUB_ACTION_REPOSITORY: 'platform/canary',
  GITHUB_ACTION_REF: 'releases/v1',
};
const SOURCE_URL = 'https://git.example/platform/canary/blob/releases/v1';

describe('getActionSourceUrl', () => {
  test('builds the source URL from the running action’s repository and ref', () => {
    expect(getActionSourceUrl(RUNNER_ENV)).toBe(SOURCE_URL);
  });

  test.each(Object.keys(RUNNER_ENV))('returns no source URL without %s', (name) => {
    expect(getActionSourceUrl({ ...RUNNER_ENV, [name]: '' })).toBeNull();
  });

  test('escapes a ref that would end a Markdown link early', () => {
    expect(getActionSourceUrl({ ...RUNNER_ENV, GITHUB_ACTION_REF: 'a)#b' })).toMatch(/\/blob\/a%29%23b$/);
  });
});

describe('docs pages named in reports', () => {
  test.each([
    ['See docs/operate/halted.md.', `See [docs/operate/halted.md](${SOURCE_URL}/docs/operate/halted.md).`],
    ['(`docs/a/b.md#limits`)', `([docs/a/b.md#limits](${SOURCE_URL}/docs/a/b.md#limits))`],
  ])('links the docs page in: %s', (text, linked) => {
    expect(withDocsLinks(text, SOURCE_URL)).toBe(linked);
  });

  test.each([
    '```\nsee docs/a.md\n```',
    '`cat docs/a.md`',
    '<code>docs/a.md</code>',
    '[x](https://other.example/docs/a.md)',
    'k8s/docs/a.md',
    'docs/../a.md',
    'docs/a.mdx',
  ])('does not link the path in %j', (text) => {
    expect(withDocsLinks(text, SOURCE_URL)).toBe(text);
  });

  test('links the docs in a rollback report only if the action’s repository is known', () => {
    const fixture = REPORT_FIXTURES['rolled-back-counted'];
    if (fixture === undefined) throw new Error('the story is missing');
    const extras = { now: fixture.now, journal: [], pods: [], showsPodLogs: false };

    expect(renderPullRequestComment(fixture.situation, { ...extras, actionUrl: SOURCE_URL })).toContain(
      `](${SOURCE_URL}/docs/operate/rolled-back.md)`,
    );
    expect(renderPullRequestComment(fixture.situation, extras)).toContain(' docs/operate/rolled-back.md.');
  });

  test('every docs page that a message in src/ names exists', () => {
    const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
    // Comments also cite the manuals of other projects.
    const code = files.map((name) => readFileSync(`src/${name}`, 'utf8').replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, ''));
    const pages = code.join('\n').match(/(?<![\w./-])docs\/[a-z0-9/-]+\.md/g) ?? [];

    expect(pages).toContain('docs/operate/rolled-back.md');
    expect([...new Set(pages)].filter((page) => !existsSync(page))).toEqual([]);
  });
});

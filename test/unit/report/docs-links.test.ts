import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { getActionSourceUrl, withDocsLinks } from '../../../src/report/docs-links.ts';
import { STORIES } from '../../fakes/stories.ts';

const RUNNER = {
  GITHUB_SERVER_URL: 'https://git.example',
  GITHUB_ACTION_REPOSITORY: 'platform/canary',
  GITHUB_ACTION_REF: 'releases/v1',
};
const BASE = 'https://git.example/platform/canary/blob/releases/v1';

describe("the URL of the action's files", () => {
  test('is that of the repository and ref that run', () => {
    expect(getActionSourceUrl(RUNNER)).toBe(BASE);
  });

  test.each(Object.keys(RUNNER))('is unknown without %s', (name) => {
    expect(getActionSourceUrl({ ...RUNNER, [name]: '' })).toBeNull();
  });

  test('cannot end a Markdown link early', () => {
    expect(getActionSourceUrl({ ...RUNNER, GITHUB_ACTION_REF: 'a)#b' })).toMatch(/\/blob\/a%29%23b$/);
  });
});

describe('a page of the manual in a report', () => {
  test.each([
    ['See docs/operate/halted.md.', `See [docs/operate/halted.md](${BASE}/docs/operate/halted.md).`],
    ['(`docs/a/b.md#limits`)', `([docs/a/b.md#limits](${BASE}/docs/a/b.md#limits))`],
  ])('is linked: %s', (text, linked) => {
    expect(withDocsLinks(text, BASE)).toBe(linked);
  });

  test.each([
    '```\nsee docs/a.md\n```',
    '`cat docs/a.md`',
    '<code>docs/a.md</code>',
    '[x](https://other.example/docs/a.md)',
    'k8s/docs/a.md',
    'docs/../a.md',
    'docs/a.mdx',
  ])('is not linked in %j', (text) => {
    expect(withDocsLinks(text, BASE)).toBe(text);
  });

  test('is linked in a rollback report only if the repository is known', () => {
    const story = STORIES['rolled-back-counted'];
    if (story === undefined) throw new Error('the story is missing');
    const extras = { now: story.now, journal: [], pods: [], podLines: false };

    expect(renderPullRequestComment(story.situation, { ...extras, actionUrl: BASE })).toContain(
      `](${BASE}/docs/operate/rolled-back.md)`,
    );
    expect(renderPullRequestComment(story.situation, extras)).toContain(' docs/operate/rolled-back.md.');
  });

  test('exists, whichever message names it', () => {
    const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
    // Comments also cite the manuals of other projects.
    const code = files.map((name) => readFileSync(`src/${name}`, 'utf8').replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, ''));
    const pages = code.join('\n').match(/(?<![\w./-])docs\/[a-z0-9/-]+\.md/g) ?? [];

    expect(pages).toContain('docs/operate/rolled-back.md');
    expect([...new Set(pages)].filter((page) => !existsSync(page))).toEqual([]);
  });
});

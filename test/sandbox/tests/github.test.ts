import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { buildCommentEvent } from '../../sandbox/github/events.ts';
import type { MockGitHub } from '../../sandbox/github/index.ts';
import { startMockGitHub } from '../../sandbox/github/index.ts';
import { GITHUB_API_ROUTES } from '../../sandbox/github/routes.ts';

const fixture = {} as { github: MockGitHub };
const SHA = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
beforeEach(async () => {
  fixture.github = await startMockGitHub({ pulls: [{ number: 7, headSha: SHA }] });
});
afterEach(() => fixture.github.stop());

const callGitHub = async (
  method: string,
  path: string,
  body?: object,
  token = fixture.github.token,
): Promise<{ code: number; body: unknown; link: string | null }> => {
  const response = await fetch(`${fixture.github.url}${path}`, {
    method,
    headers: { authorization: `token ${token}` },
    ...(body && { body: JSON.stringify(body) }),
  });
  return { code: response.status, body: await response.json(), link: response.headers.get('link') };
};

const REPOSITORY_PATH = '/repos/acme/checkout';
const COMMENTS_PATH = `${REPOSITORY_PATH}/issues/7/comments`;

test("the GitHub mock's description.json has every operation that it serves", () => {
  const file = new URL('../../sandbox/github/description.json', import.meta.url);
  const { paths } = JSON.parse(readFileSync(file, 'utf8'));

  expect(GITHUB_API_ROUTES.filter(([method, path]) => !paths[path]?.[method.toLowerCase()])).toEqual([]);
});

describe('the GitHub mock', () => {
  test("stores a comment and its edits, with responses that match GitHub's OpenAPI description", async () => {
    const created = await callGitHub('POST', COMMENTS_PATH, { body: 'first' });
    const id = (created.body as { id: number }).id;
    const edited = await callGitHub('PATCH', `${REPOSITORY_PATH}/issues/comments/${id}`, { body: 'second' });
    const listed = await callGitHub('GET', COMMENTS_PATH);

    expect([created.code, edited.code]).toEqual([201, 200]);
    expect(listed.body).toMatchObject([{ id, body: 'second', user: { login: 'github-actions[bot]', type: 'Bot' } }]);
    expect(fixture.github.comments).toMatchObject([{ issue: 7, body: 'second', edits: 1 }]);
    expect(fixture.github.violations).toEqual([]);
  });

  test("serves pull requests, the repository and commit statuses as GitHub's OpenAPI description defines", async () => {
    const pulls = await callGitHub('GET', `${REPOSITORY_PATH}/commits/${SHA}/pulls`);
    const pull = await callGitHub('GET', `${REPOSITORY_PATH}/pulls/7`);
    const repository = await callGitHub('GET', REPOSITORY_PATH);
    const status = await callGitHub('POST', `${REPOSITORY_PATH}/statuses/${SHA}`, {
      state: 'pending',
      context: 'canary',
      description: 'd',
      target_url: 'https://a.example',
    });
    const user = await callGitHub('GET', '/user');

    expect(pulls.body).toMatchObject([{ number: 7, head: { sha: SHA } }]);
    expect(pull.body).toMatchObject({ number: 7, merged: false, base: { repo: { full_name: 'acme/checkout' } } });
    expect(repository.body).toMatchObject({ full_name: 'acme/checkout', private: false });
    expect(status.code).toBe(201);
    expect(fixture.github.statuses).toEqual([
      {
        id: 1,
        createdAt: expect.stringMatching(/Z$/),
        sha: SHA,
        state: 'pending',
        context: 'canary',
        description: 'd',
        targetUrl: 'https://a.example',
      },
    ]);
    expect(user.code).toBe(403);
    expect(fixture.github.violations).toEqual([]);
  });

  test("records a violation for a request that does not match GitHub's OpenAPI description", async () => {
    await callGitHub('POST', `${REPOSITORY_PATH}/statuses/${SHA}`, { state: 'done' });
    await callGitHub('POST', COMMENTS_PATH, { text: 'no body' });
    await callGitHub('GET', `${REPOSITORY_PATH}/nowhere`);

    expect(fixture.github.violations).toEqual(
      expect.arrayContaining([
        expect.stringContaining('request/state: must be equal to one of the allowed values'),
        expect.stringContaining("must have required property 'body'"),
        expect.stringContaining('/nowhere is not played'),
      ]),
    );
  });

  test('rejects a comment that is too long, a comment on a missing issue, and an unknown token', async () => {
    const tooLong = await callGitHub('POST', COMMENTS_PATH, { body: 'a'.repeat(65_537) });
    const notFound = await callGitHub('POST', `${REPOSITORY_PATH}/issues/8/comments`, { body: 'a' });
    const badToken = await callGitHub('GET', COMMENTS_PATH, undefined, 'other');

    expect([tooLong.code, notFound.code, badToken.code]).toEqual([422, 404, 401]);
    expect(JSON.stringify(tooLong.body)).toContain('body is too long (maximum is 65536 characters)');
  });

  test('paginates comments with a `Link` header', async () => {
    for (let index = 0; index < 5; index += 1) await callGitHub('POST', COMMENTS_PATH, { body: `${index}` });
    const first = await callGitHub('GET', `${COMMENTS_PATH}?per_page=2`);
    const last = await callGitHub('GET', `${COMMENTS_PATH}?per_page=2&page=3`);

    expect(first.link).toMatch(/<[^>]+page=2[^>]*>; rel="next", <[^>]+page=3[^>]*>; rel="last"/);
    expect(last.body).toMatchObject([{ body: '4' }]);
    expect(last.link).not.toContain('rel="next"');
  });

  test("reports a collaborator's permission from their role, and `read` for other users", async () => {
    fixture.github.roles['mona'] = 'maintain';
    fixture.github.roles['tessa'] = 'triage';
    const getPermission = async (login: string) =>
      (await callGitHub('GET', `${REPOSITORY_PATH}/collaborators/${login}/permission`)).body;

    expect(await getPermission('mona')).toMatchObject({
      permission: 'write',
      role_name: 'maintain',
      user: { login: 'mona' },
    });
    expect(await getPermission('tessa')).toMatchObject({ permission: 'read', role_name: 'triage' });
    expect(await getPermission('stranger')).toMatchObject({ permission: 'read', role_name: 'read' });
    expect(fixture.github.violations).toEqual([]);
  });

  test("stores a user's comment with its time, and ignores a duplicate reaction", async () => {
    const comment = fixture.github.say({
      issue: 7,
      body: '/canary abort',
      author: 'mona',
      at: Date.parse('2026-11-21T10:00:05.900Z'),
    });
    const path = `${REPOSITORY_PATH}/issues/comments/${comment.id}`;
    const read = await callGitHub('GET', path);
    const first = await callGitHub('POST', `${path}/reactions`, { content: 'eyes' });
    const again = await callGitHub('POST', `${path}/reactions`, { content: 'eyes' });
    const notFound = await callGitHub('POST', `${REPOSITORY_PATH}/issues/comments/1/reactions`, { content: 'eyes' });

    expect(read.body).toMatchObject({
      body: '/canary abort',
      user: {
        login: 'mona',
        type: 'User',
        id: (buildCommentEvent(comment).payload as { sender: { id: number } }).sender.id,
      },
      created_at: '2026-11-21T10:00:05Z',
      updated_at: '2026-11-21T10:00:05Z',
      issue_url: expect.stringMatching(/\/issues\/7$/),
    });
    expect([first.code, again.code, notFound.code]).toEqual([201, 200, 404]);
    expect(fixture.github.reactions).toEqual([{ comment: comment.id, content: 'eyes', author: 'github-actions[bot]' }]);
    expect(fixture.github.violations).toEqual([]);
  });

  test('records a violation for a reaction that GitHub does not support', async () => {
    const comment = fixture.github.say({ issue: 7, body: 'a', author: 'mona' });
    await callGitHub('POST', `${REPOSITORY_PATH}/issues/comments/${comment.id}/reactions`, { content: 'thumbs' });

    expect(fixture.github.violations).toContainEqual(expect.stringContaining('request/content'));
  });

  test("changes a comment's `updated_at` when it is edited", async () => {
    const comment = fixture.github.say({ issue: 7, body: 'a', author: 'mona', at: Date.parse('2026-11-21T10:00:00Z') });
    await callGitHub('PATCH', `${REPOSITORY_PATH}/issues/comments/${comment.id}`, { body: 'b' });
    const read = (await callGitHub('GET', `${REPOSITORY_PATH}/issues/comments/${comment.id}`)).body as Record<
      string,
      string
    >;

    expect(read['created_at']).toBe('2026-11-21T10:00:00Z');
    expect(read['updated_at']).not.toBe(read['created_at']);
  });

  test('injects GitHub error responses and connection resets', async () => {
    fixture.github.faults.push({
      matches: ({ method }) => method === 'POST',
      answer: { kind: 'status', code: 403, message: 'Resource not accessible by integration' },
      times: 1,
    });
    const refused = await callGitHub('POST', COMMENTS_PATH, { body: 'a' });
    fixture.github.faults.push({ answer: { kind: 'reset' }, times: 1 });

    expect(refused).toMatchObject({ code: 403, body: { message: 'Resource not accessible by integration' } });
    await expect(callGitHub('GET', COMMENTS_PATH)).rejects.toThrow('fetch failed');
  });
});

describe('workflow runs in the GitHub mock', () => {
  const WORKFLOWS = `${REPOSITORY_PATH}/actions/workflows`;

  test('takes a dispatched workflow run from queued to completed, with valid API responses', async () => {
    const github = await startMockGitHub({ workflows: [{ file: 'smoke.yml', text: 'on: workflow_dispatch' }] });
    const callWorkflowApi = async (method: string, path: string, body?: object): Promise<unknown> => {
      const headers = { authorization: `token ${github.token}` };
      const response = await fetch(`${github.url}${path}`, {
        method,
        headers,
        ...(body && { body: JSON.stringify(body) }),
      });
      return response.json();
    };
    const started = await callWorkflowApi('POST', `${WORKFLOWS}/smoke.yml/dispatches`, {
      ref: 'main',
      return_run_details: true,
    });
    const run = `${REPOSITORY_PATH}/actions/runs/${(started as { workflow_run_id: number }).workflow_run_id}`;
    const first = await callWorkflowApi('GET', run);
    await new Promise((resolve) => setTimeout(resolve, 10_000));

    expect(first).toMatchObject({ status: 'queued', conclusion: null });
    expect(await callWorkflowApi('GET', run)).toMatchObject({ status: 'completed', conclusion: 'success' });
    expect(await callWorkflowApi('GET', `${WORKFLOWS}/smoke.yml/runs`)).toMatchObject({ total_count: 1 });
    expect(await callWorkflowApi('POST', `${run}/cancel`)).toMatchObject({ status: '409' });
    expect(await callWorkflowApi('GET', `${WORKFLOWS}/smoke.yml`)).toMatchObject({ state: 'active' });
    expect(await callWorkflowApi('GET', `${REPOSITORY_PATH}/contents/.github%2Fworkflows`)).toMatchObject([
      { name: 'smoke.yml' },
    ]);
    expect(github.violations).toEqual([]);
    await github.stop();
  });
});

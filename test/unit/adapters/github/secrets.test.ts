import { afterEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { createSecretFragmentRedactor } from '../../../../src/base/util/redact.ts';
import { createActionLog } from '../../../../src/front-ends/action/runner/log.ts';
import { startTestHttpServer } from '../../../isolated/http/server.ts';

const TOKEN = 'ghs_Xk29fLq7Zw01mNb4RtYu';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const getErrorMessageForToken = async (token: string): Promise<string> => {
  const server = await startTestHttpServer((request, response) => {
    const message = `Bad credentials: ${request.headers.authorization}`;
    response.writeHead(401, { 'content-type': 'application/json' }).end(JSON.stringify({ message }));
  });
  cleanups.push(server.close);
  const result = await createGitHubClient({ token, apiUrl: server.origin, retryMs: 1 }).call('GET /user', {});
  return result.ok ? '' : result.problem.message;
};

describe('redaction of the GitHub token', () => {
  test("redacts the GitHub token from Node's error about an invalid header", async () => {
    const message = await getErrorMessageForToken(`${TOKEN}\n${TOKEN}`);

    expect(message).toContain('***');
    expect(message).not.toContain(TOKEN.slice(0, 12));
  });

  test('redacts the GitHub token from a server error that echoes it', async () => {
    expect(await getErrorMessageForToken(TOKEN)).toBe('Bad credentials: token ***');
  });
});

test('redacts a fragment of a secret from every kind of log line', () => {
  const lines: string[] = [];
  const log = createActionLog((line) => lines.push(line), createSecretFragmentRedactor([TOKEN]));
  const text = `about ${TOKEN.slice(2)}`;

  log.headline(text);
  log.warning(text);
  log.error(text);
  log.debug(text);
  log.block(text, text);

  expect(lines).toEqual([
    'about ***',
    '::warning::about ***',
    '::error::about ***',
    '::debug::about ***',
    '::group::about ***',
    'about ***',
    '::endgroup::',
  ]);
});

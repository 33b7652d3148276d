import { afterEach, describe, expect, test } from 'vitest';
import { createActionLog } from '../../../src/action/runner/log.ts';
import { createGitHubClient } from '../../../src/github/client.ts';
import { createSecretFragmentRedactor } from '../../../src/util/redact.ts';
import { startServer } from '../system/http/server.ts';

const TOKEN = 'ghs_Xk29fLq7Zw01mNb4RtYu';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

const messageWith = async (token: string): Promise<string> => {
  const server = await startServer((request, response) => {
    const message = `Bad credentials: ${request.headers.authorization}`;
    response.writeHead(401, { 'content-type': 'application/json' }).end(JSON.stringify({ message }));
  });
  closing.push(server.close);
  const answer = await createGitHubClient({ token, apiUrl: server.origin, retryMs: 1 }).call('GET /user', {});
  return answer.ok ? '' : answer.problem.message;
};

describe('the token for GitHub', () => {
  test('is in no message about a request that Node refuses to send', async () => {
    const message = await messageWith(`${TOKEN}\n${TOKEN}`);

    expect(message).toContain('***');
    expect(message).not.toContain(TOKEN.slice(0, 12));
  });

  test('is in no message that repeats it', async () => {
    expect(await messageWith(TOKEN)).toBe('Bad credentials: token ***');
  });
});

test('no line of the log has a piece of a secret, whatever kind of line it is', () => {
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

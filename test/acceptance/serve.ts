import { onTestFinished } from 'vitest';
import type { CloudAnswer, CloudRequest } from '../sandbox/clouds.ts';
import { startServer } from '../unit/system/http/server.ts';

/** The origin of a server that answers so until the test ends. */
export const serve = async (answer: (request: CloudRequest) => CloudAnswer | Promise<CloudAnswer>): Promise<string> => {
  const server = await startServer(async ({ url = '', headers, text }, response) => {
    const [status, body] = await answer({ url: new URL(url, server.origin), headers, body: text });
    response.writeHead(status);
    response.end(body);
  });
  onTestFinished(server.close);
  return server.origin;
};

import { onTestFinished } from 'vitest';
import type { CloudAnswer, CloudRequest } from '../sandbox/clouds.ts';
import { startServer } from '../unit/system/http/server.ts';

/** Starts an HTTP server that runs until the test ends, and returns its origin. */
export const serve = async (
  respond: (request: CloudRequest) => CloudAnswer | Promise<CloudAnswer>,
): Promise<string> => {
  const server = await startServer(async ({ url = '', headers, text }, response) => {
    const [status, body] = await respond({ url: new URL(url, server.origin), headers, body: text });
    response.writeHead(status);
    response.end(body);
  });
  onTestFinished(server.close);
  return server.origin;
};

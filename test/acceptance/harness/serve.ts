import { onTestFinished } from 'vitest';
import { startTestHttpServer } from '../../isolated/http/server.ts';
import type { CloudRequest, CloudResponse } from '../../sandbox/clouds.ts';

/** Starts an HTTP server that runs until the test ends, and returns its origin. */
export const startMockServerForTest = async (
  respond: (request: CloudRequest) => CloudResponse | Promise<CloudResponse>,
): Promise<string> => {
  const server = await startTestHttpServer(async ({ url = '', headers, text }, response) => {
    const [status, body] = await respond({ url: new URL(url, server.origin), headers, body: text });
    response.writeHead(status);
    response.end(body);
  });
  onTestFinished(server.close);
  return server.origin;
};

import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import {
  createGitHubTimeouts,
  GITHUB_TIME_LIMITS,
  type GitHubTimeouts,
} from '../../../../src/adapters/github/time-budget.ts';

export interface RecordedGitHubCall {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Readonly<Record<string, unknown>>;
  readonly headers: IncomingMessage['headers'];
}

export interface ScriptedGitHubResponse {
  readonly status: number;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** If true, the server never responds. */
  readonly hang?: boolean;
}

export interface ScriptedGitHub {
  readonly url: string;
  readonly calls: RecordedGitHubCall[];
  readonly close: () => Promise<void>;
}

const readJsonBody = async (request: IncomingMessage): Promise<RecordedGitHubCall['body']> => {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(Buffer.from(chunk));
  const text = Buffer.concat(chunks).toString('utf8');
  return text === '' ? {} : JSON.parse(text);
};

/** Creates the default GitHub timeouts, with this timeout for background requests, which do not block the job. */
export const createBackgroundTimeouts = (backgroundTimeoutMs: number): GitHubTimeouts =>
  createGitHubTimeouts({ ...GITHUB_TIME_LIMITS, backgroundTimeoutMs });

/** Starts a mock GitHub API server that records each call, and responds with the result of `respond`. */
export const startScriptedGitHub = async (
  respond: (call: RecordedGitHubCall) => ScriptedGitHubResponse,
): Promise<ScriptedGitHub> => {
  const calls: RecordedGitHubCall[] = [];
  const server = createServer(async (request, response) => {
    const url = new URL(request.url ?? '/', 'http://127.0.0.1');
    const call = {
      method: request.method ?? '',
      path: url.pathname,
      query: url.searchParams,
      body: await readJsonBody(request),
      headers: request.headers,
    };
    calls.push(call);
    const { status, body, headers, hang } = respond(call);
    if (hang === true) return;
    response.writeHead(status, { 'content-type': 'application/json', ...headers });
    response.end(JSON.stringify(body ?? {}));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    calls,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};

export const buildTestRunContext = (changes: Partial<RunContext> = {}): RunContext => ({
  repository: { owner: 'acme', name: 'shop' },
  event: 'push',
  sha: 'c0ffee',
  pullRequest: 7,
  codeOrigin: 'same',
  isPrivate: true,
  runId: '812',
  runUrl: 'https://example.invalid/acme/shop/actions/runs/812/attempts/1',
  actor: 'mona',
  triggeringActor: 'mona',
  workflowUrl: 'https://example.invalid/acme/shop/actions/workflows/chatops.yml',
  comment: null,
  sender: { kind: 'writer' },
  apiUrl: 'https://api.example.invalid',
  workspace: null,
  tempFolder: null,
  summaryPath: null,
  actionFilesUrl: null,
  ...changes,
});

/** Creates an in-memory mock of GitHub's comment API, with pagination. */
export const createMockCommentStore = (initialComments: readonly Readonly<Record<string, unknown>>[] = []) => {
  const comments = [...initialComments];
  const buildCommentUrl = (id: number): string => `https://example.invalid/c/${id}`;
  const answer = ({ method, path, query, body }: RecordedGitHubCall): ScriptedGitHubResponse => {
    if (method === 'GET' && path.endsWith('/comments')) {
      const [page, size] = [Number(query.get('page') ?? 1), Number(query.get('per_page') ?? 30)];
      return { status: 200, body: comments.slice((page - 1) * size, page * size) };
    }
    if (method === 'POST' && path.endsWith('/comments')) {
      const id = 1000 + comments.length;
      const comment = {
        id,
        html_url: buildCommentUrl(id),
        body: body['body'],
        user: { type: 'Bot', login: 'github-actions[bot]' },
      };
      comments.push(comment);
      return { status: 201, body: comment };
    }
    const index = comments.findIndex(({ id }) => path.endsWith(`/comments/${String(id)}`));
    if (method === 'PATCH' && index >= 0) {
      comments[index] = { ...comments[index], body: body['body'] };
      return { status: 200, body: comments[index] };
    }
    return { status: 404, body: { message: 'Not Found' } };
  };
  return { comments, answer };
};

// The access logs that the realistic application can write.
import type { Response } from './scenario.ts';

type LoggedResponse = Response & { readonly userAgent: string; readonly id: number };

/** The query string holds a secret, which must reach no report. */
export const ACCESS_LOG_SECRET = 'session-4f9d27c1e0';

const formatTarget = ({ route, userAgent }: LoggedResponse): string =>
  userAgent.startsWith('Mozilla') ? `${route}?session=${ACCESS_LOG_SECRET}` : route;

const formatCommon = (response: LoggedResponse): string =>
  `10.0.0.1 - - [09/Jan/2027:14:00:00 +0000] "GET ${formatTarget(response)} HTTP/1.1" ${response.code} 512`;

const formatPino = (response: LoggedResponse, cookie: string): string =>
  JSON.stringify({
    level: 30,
    req: { method: 'GET', url: formatTarget(response), headers: { 'user-agent': response.userAgent, cookie } },
    res: { statusCode: response.code },
    responseTime: Math.round(response.ms),
    msg: 'request completed',
  });

const FORMATS = {
  /** Apache's and gunicorn's format, which has user agents and no durations. */
  combined: (response) => [`${formatCommon(response)} "-" "${response.userAgent}"`],
  /** Puma's format, which has durations and no user agents. */
  puma: (response) => [`${formatCommon(response)} ${(response.ms / 1000).toFixed(4)}`],
  fastify: (response) => [
    JSON.stringify({ level: 30, reqId: `req-${response.id}`, req: { method: 'GET', url: formatTarget(response) } }),
    JSON.stringify({
      level: 30,
      reqId: `req-${response.id}`,
      res: { statusCode: response.code },
      responseTime: response.ms,
    }),
  ],
  pino: (response) => [formatPino(response, 'theme=dark')],
  /** Lines of 16 KiB, so that little traffic exceeds the limit of a read. */
  'huge-pino': (response) => [formatPino(response, 'x'.repeat(16_000))],
  unknown: ({ code, ms }) => [`answered with ${code} after ${Math.round(ms)}`],
  none: () => [],
} satisfies Record<string, (response: LoggedResponse) => readonly string[]>;

export type AccessLogFormat = keyof typeof FORMATS;

export const formatAccessLog = (format: AccessLogFormat, response: LoggedResponse): readonly string[] =>
  FORMATS[format](response);

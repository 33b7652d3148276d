import fs from 'node:fs';

export interface AuditEvent {
  readonly auditID: string;
  readonly user: string;
  readonly userAgent: string;
  readonly verb: string;
  readonly uri: string;
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  /** The time at which the API server received the request, in epoch ms. */
  readonly at: number;
  readonly status: number;
}

export interface RawAuditEvent {
  readonly auditID: string;
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly userAgent?: string;
  readonly objectRef?: {
    readonly resource?: string;
    readonly subresource?: string;
    readonly namespace?: string;
    readonly name?: string;
  };
  readonly responseStatus?: { readonly code?: number };
  readonly requestReceivedTimestamp: string;
}

export const toAuditEvent = (raw: RawAuditEvent): AuditEvent => ({
  auditID: raw.auditID,
  user: raw.user.username,
  userAgent: raw.userAgent ?? '',
  verb: raw.verb,
  uri: raw.requestURI,
  resource: raw.objectRef?.resource ?? '',
  subresource: raw.objectRef?.subresource ?? '',
  name: raw.objectRef?.name ?? '',
  at: Date.parse(raw.requestReceivedTimestamp),
  status: raw.responseStatus?.code ?? 0,
});

const NEWLINE = 10;

/**
 * Finds the complete lines that contain a text. It searches the raw bytes for speed, because the load generator in this
 * process is blocked meanwhile.
 */
const findLinesContaining = (log: Buffer, text: string): readonly string[] => {
  const lines: string[] = [];
  let matchOffset = log.indexOf(text);
  while (matchOffset >= 0) {
    const end = log.indexOf(NEWLINE, matchOffset);
    if (end < 0) break; // The last line is still being written.
    lines.push(log.toString('utf8', log.lastIndexOf(NEWLINE, matchOffset) + 1, end));
    matchOffset = log.indexOf(text, end);
  }
  return lines;
};

/**
 * Reads one user's API requests from the audit log, deduplicated and in order of arrival. A watch counts as one
 * request.
 */
export const readAuditEvents = (auditLog: string, user: string): readonly AuditEvent[] => {
  const events = new Map<string, AuditEvent>();
  for (const line of findLinesContaining(fs.readFileSync(auditLog), `"username":"${user}"`)) {
    const event = toAuditEvent(JSON.parse(line) as RawAuditEvent);
    events.set(event.auditID, event);
  }
  return [...events.values()].sort((a, b) => a.at - b.at);
};

const WRITE_VERBS = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

/** Selects the requests that could have changed something. Dry runs and `selfsubject*` reviews are excluded. */
export const selectWriteEvents = (events: readonly AuditEvent[]): readonly AuditEvent[] =>
  events.filter(
    ({ verb, uri, resource }) =>
      WRITE_VERBS.has(verb) && !uri.includes('dryRun=All') && !resource.startsWith('selfsubject'),
  );

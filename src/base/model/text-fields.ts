// Tells the fields that hold text for people from those that scripts and later runs read. Secrets are hidden only in
// the former. `test/contract/exits.test.ts` requires every string field to be one or the other.

export const TEXT_FIELDS = {
  abortedBy: 'message',
  activity: 'message',
  advice: 'message',
  disruption: 'message',
  explanation: 'message',
  firstMessage: 'log-line',
  haltMessage: 'message',
  lastError: 'message',
  line: 'log-line',
  logLines: 'log-line',
  message: 'message',
  noDataReason: 'message',
  note: 'message',
  problem: 'message',
  reason: 'message',
  rejection: 'message',
  text: 'message',
  trafficProblem: 'message',
  brokenPath: 'message',
  untestedChanges: 'message',
  waitingFor: 'message',
  warnings: 'message',
  why: 'message',
} as const;
type TextKind = (typeof TEXT_FIELDS)[keyof typeof TEXT_FIELDS];

/** Nothing inside these fields is text, whatever its key is. A plan has the user's pod template, for example. */
export const VERBATIM_FIELDS = [
  'plan',
  'fieldOwners',
  'notifierState',
  'restartFingerprints',
  'baseline',
  'initialStatus',
  'backtest',
] as const;

const KINDS_BY_FIELD: ReadonlyMap<string, TextKind> = new Map(Object.entries(TEXT_FIELDS));

/** Returns a copy of a value with each text field changed. A value that is itself a string counts as a message. */
export const mapTextFields = <Value>(value: Value, change: (text: string, kind: TextKind) => string): Value => {
  const visit = (member: unknown, key: string): unknown => {
    const kind = KINDS_BY_FIELD.get(key);
    if (typeof member === 'string') return kind === undefined ? member : change(member, kind);
    if (typeof member !== 'object' || member === null || VERBATIM_FIELDS.some((field) => field === key)) return member;
    if (Array.isArray(member)) return member.map((item) => visit(item, key));
    if (Object.getPrototypeOf(member) !== Object.prototype) return member;
    return Object.fromEntries(Object.entries(member).map(([name, item]) => [name, visit(item, name)]));
  };
  return visit(value, 'text') as Value;
};

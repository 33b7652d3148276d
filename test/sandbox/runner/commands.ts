/** An error, warning or notice that the runner creates from a step's workflow command. */
export interface StepAnnotation {
  readonly level: 'error' | 'warning' | 'notice';
  readonly message: string;
  readonly properties: Readonly<Record<string, string>>;
}

export interface LineReader {
  /** Processes the next raw line of the step's output. */
  readonly read: (line: string) => void;
  readonly annotations: StepAnnotation[];
  /** The log as a user sees it, with workflow commands processed and masked values shown as `***`. */
  readonly shown: string[];
  readonly masks: string[];
  /** The raw lines that contained a secret after it was registered for masking. */
  readonly leaks: string[];
}

const unescapeData = (text: string): string =>
  text.replaceAll('%0D', '\r').replaceAll('%0A', '\n').replaceAll('%25', '%');
const unescapeProperty = (text: string): string =>
  text
    .replaceAll('%0D', '\r')
    .replaceAll('%0A', '\n')
    .replaceAll('%3A', ':')
    .replaceAll('%2C', ',')
    .replaceAll('%25', '%');

const parseCommandProperties = (text: string): Record<string, string> =>
  Object.fromEntries(
    text.split(',').flatMap((part) => {
      const equalsIndex = part.indexOf('=');
      return equalsIndex < 0
        ? []
        : [[part.slice(0, equalsIndex).trim(), unescapeProperty(part.slice(equalsIndex + 1))]];
    }),
  );

const maskSecrets = (line: string, masks: readonly string[]): string =>
  masks.reduce((text, mask) => text.replaceAll(mask, '***'), line);

interface ReaderState {
  readonly annotations: StepAnnotation[];
  readonly shown: string[];
  readonly masks: string[];
  readonly leaks: string[];
  /** The token that resumes command processing after `stop-commands`. Null while commands are processed. */
  readonly stopped: { token: string | null };
}

const runWorkflowCommand = (
  state: ReaderState,
  name: string,
  properties: Record<string, string>,
  message: string,
): void => {
  switch (name) {
    case 'add-mask':
      for (const mask of [message, ...message.split(/\r?\n/)]) if (mask.trim() !== '') state.masks.push(mask);
      return;
    case 'error':
    case 'warning':
    case 'notice':
      state.annotations.push({ level: name, message, properties });
      state.shown.push(`${name[0]?.toUpperCase()}${name.slice(1)}: ${maskSecrets(message, state.masks)}`);
      return;
    case 'group':
      state.shown.push(`▼ ${maskSecrets(message, state.masks)}`);
      return;
    case 'stop-commands':
      state.stopped.token = message;
      return;
    default:
      return;
  }
};

const processLogLine = (state: ReaderState, line: string): void => {
  const { token } = state.stopped;
  const [, name, properties, message] =
    /^::([a-z-]+|[^\s:]+)(?: ([^:]*(?::(?!:)[^:]*)*))?::(.*)$/s.exec(line.trimStart()) ?? [];
  if (name !== 'add-mask' && state.masks.some((mask) => line.includes(mask))) state.leaks.push(line);
  if (token !== null) {
    if (line.trim() === `::${token}::`) state.stopped.token = null;
    else state.shown.push(maskSecrets(line, state.masks));
    return;
  }
  if (name === undefined) state.shown.push(maskSecrets(line, state.masks));
  else runWorkflowCommand(state, name, parseCommandProperties(properties ?? ''), unescapeData(message ?? ''));
};

export const createLineReader = (secrets: readonly string[]): LineReader => {
  const state: ReaderState = { annotations: [], shown: [], masks: [...secrets], leaks: [], stopped: { token: null } };
  const { annotations, shown, masks, leaks } = state;
  return { annotations, shown, masks, leaks, read: (line) => processLogLine(state, line) };
};

/**
 * Parses a file of `name=value` lines and `name<<DELIMITER` blocks. Throws if it is malformed, which would fail a real
 * step.
 */
export const parseFileCommands = (text: string): Record<string, string> => {
  const values: Record<string, string> = {};
  const lines = text.split(/\r?\n/);
  for (let index = 0; index < lines.length; index += 1) {
    const line = lines[index] ?? '';
    if (line === '') continue;
    const block = /^([^=]+?)<<(.+)$/.exec(line);
    if (block === null) {
      const equalsIndex = line.indexOf('=');
      if (equalsIndex <= 0) throw new Error(`Invalid format '${line}'`);
      values[line.slice(0, equalsIndex)] = line.slice(equalsIndex + 1);
      continue;
    }
    const end = lines.indexOf(block[2] ?? '', index + 1);
    if (end < 0) throw new Error(`Invalid value. Matching delimiter not found '${block[2]}'`);
    values[block[1] ?? ''] = lines.slice(index + 1, end).join('\n');
    index = end;
  }
  return values;
};

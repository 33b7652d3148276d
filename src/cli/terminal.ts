// Results go to stdout. Progress, warnings and questions go to stderr.

import { styleText } from 'node:util';
import { createLogUpdate } from 'log-update';
import { inPieces } from '../config/secrets/secrets.ts';
import type { Environment } from '../ports/host.ts';
import { visible } from '../report/escape.ts';
import { defuseCommands } from '../util/defuse.ts';
import { pieceRedactor } from '../util/redact.ts';

export type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';
export type Paint = (style: Style, text: string) => string;

export interface Terminal {
  /** stdin and stderr are terminals, so questions can be asked. */
  readonly isInteractive: boolean;
  /** stdout and stderr are terminals that can redraw. */
  readonly isLive: boolean;
  /** Writes a line to stdout, without secrets, control characters or workflow commands. */
  readonly out: (text: string, style?: Style) => void;
  /** The same for stderr. It appears above the live view. */
  readonly err: (text: string, style?: Style) => void;
  /** Draws the live view on stderr, or removes it. The frame is not escaped. */
  readonly draw: (frame: string | null) => void;
  /** Colours text for the live view. */
  readonly paint: Paint;
  readonly mask: (secrets: readonly string[]) => void;
}

/** https://no-color.org: any value but the empty one turns colour off. */
const paintFor = (stream: NodeJS.WriteStream, environment: Environment): Paint =>
  stream.isTTY && !environment['NO_COLOR'] && environment['TERM'] !== 'dumb'
    ? (style, text) => styleText(style, text, { validateStream: false })
    : (_, text) => text;

/** No runner masks this output, so whole secrets are replaced here, as well as their pieces. */
const hiderOf = (secrets: readonly string[]): ((text: string) => string) => {
  const longestFirst = secrets.toSorted((a, b) => b.length - a.length);
  const hidePieces = pieceRedactor(inPieces(secrets));
  return (text) => hidePieces(longestFirst.reduce((rest, secret) => rest.replaceAll(secret, '***'), text));
};

export const createTerminal = (environment: Environment): Terminal => {
  const { stdin, stdout, stderr } = process;
  // A closed pipe or terminal must not end a rollout half way.
  for (const stream of [stdout, stderr]) stream.on('error', () => undefined);
  const view = createLogUpdate(stderr, { showCursor: true });
  const secrets = new Set<string>();
  let hide = hiderOf([]);
  let shown: string | null = null;
  const writer = (stream: NodeJS.WriteStream): Terminal['out'] => {
    const paint = paintFor(stream, environment);
    return (text, style) => {
      const clean = defuseCommands(visible(hide(text)));
      if (shown !== null) view.clear();
      stream.write(`${style === undefined ? clean : paint(style, clean)}\n`);
      if (shown !== null) view(shown);
    };
  };
  return {
    isInteractive: stdin.isTTY === true && stderr.isTTY === true,
    isLive: stdout.isTTY === true && stderr.isTTY === true && environment['TERM'] !== 'dumb' && !environment['CI'],
    out: writer(stdout),
    err: writer(stderr),
    draw: (frame) => {
      if (frame === null && shown !== null) view.clear();
      shown = frame === null ? null : hide(frame);
      if (shown !== null) view(shown);
    },
    paint: paintFor(stderr, environment),
    mask: (found) => {
      const before = secrets.size;
      for (const secret of found) if (secret.trim() !== '') secrets.add(secret.trim());
      if (secrets.size > before) hide = hiderOf([...secrets]);
    },
  };
};

// Messages name a page of the manual as `docs/PAGE.md`. Markdown reports link it, in the version of the action that runs.
import type { Environment } from '../ports/host.ts';
import { safeUrl } from './escape.ts';

/**
 * The URL of the action's own files, without a trailing slash. null: unknown, as with `uses: ./` or on a laptop.
 * https://docs.github.com/en/actions/reference/workflows-and-actions/variables#default-environment-variables
 */
export const actionUrlOf = (environment: Environment): string | null => {
  const { GITHUB_SERVER_URL: server, GITHUB_ACTION_REPOSITORY: repository, GITHUB_ACTION_REF: ref } = environment;
  if (!server || !repository || !ref) return null;
  return safeUrl(`${server}/${repository}/blob/${ref.split('/').map(encodeURIComponent).join('/')}`);
};

const PAGE = String.raw`docs/(?:[a-z0-9-]+/)*[A-Za-z0-9-]+\.md(?:#[a-z][a-z0-9-]*)?`;

/** Fences, code and links match too, so that a path inside them is skipped. Untrusted text has no raw backtick or bracket. */
const TOKEN = new RegExp(
  [
    '^(?<fence>`{3,})\\w*\\n[\\s\\S]*?\\n\\k<fence>$',
    `\`(?<quoted>${PAGE})\``,
    '`[^`\\n]*`',
    '<code>.*?</code>',
    String.raw`\[[^\]\n]*\]\([^)\s]*\)`,
    String.raw`(?<![\w./-])(?<bare>${PAGE})(?![\w/-])`,
  ].join('|'),
  'gm',
);

export const withDocsLinks = (markdown: string, actionUrl: string | null): string =>
  actionUrl === null
    ? markdown
    : markdown.replace(TOKEN, (token, _fence, quoted?: string, bare?: string) => {
        const page = quoted ?? bare;
        return page === undefined ? token : `[${page}](${actionUrl}/${page})`;
      });

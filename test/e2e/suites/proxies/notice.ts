import { isDeepStrictEqual } from 'node:util';
import { fieldsOf } from '../../harness/json.ts';
import type { ProxyCase } from './case.ts';
import { ask, connectionTo, type Door, type Question, type Reply } from './users.ts';

/** What a user sees of one answer, and what the pod saw of the question. */
type Sight = Readonly<Record<string, unknown>>;

export interface Noticed {
  readonly sights: readonly Sight[];
  /** What each question got to keep. */
  readonly cookies: readonly string[];
}

/** Another at each answer, or told by others. */
const VOLATILE = ['date', 'x-service', 'x-pod', 'set-cookie', 'content-length'];

const cookieOf = ({ headers }: Reply): string =>
  (headers['set-cookie'] ?? []).map((text) => text.split(';')[0]).join('; ');

/** Of a cookie the name and what stands behind its value. */
const cookieForm = ({ headers }: Reply): readonly string[] =>
  (headers['set-cookie'] ?? []).map((text) => text.replace(/=[^;]*/, ''));

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
};

const sightOf = (reply: Reply, keepsPod: boolean): Sight => {
  const own = Object.fromEntries(Object.entries(reply.headers).filter(([name]) => !VOLATILE.includes(name)));
  const { headers, ...came } = fieldsOf(parsed(reply.body));
  return {
    'the status': reply.problem ?? reply.code,
    'the answer': own,
    'its cookies': cookieForm(reply),
    'what the pod is asked': came,
    'the headers that the pod gets': headers,
    ...(keepsPod && { 'the pod': reply.headers['x-pod'] }),
  };
};

const MOST = 400;

/** Users on stable are meant, as long as there are any: each question is asked until stable answers it, or nobody does. */
const askStable = async (door: Door, question: Question, canary: number): Promise<Reply> => {
  for (let tries = 1; ; tries += 1) {
    const agent = connectionTo(door, false);
    const reply = await ask(door, agent, question);
    agent.destroy();
    if (canary === 1 || tries === MOST || reply.headers['x-service'] !== 'checkout-canary') return reply;
  }
};

const withCookie = (question: Question, cookie: string | undefined): Question =>
  cookie ? { ...question, headers: { ...question.headers, cookie } } : question;

/** A user who has to keep a pod comes with the cookies of the first answer, and is asked several times. */
export const notice = async (
  door: Door,
  { questions, keepsPod = false }: ProxyCase,
  canary: number,
  first: Noticed | null,
): Promise<Noticed> => {
  const sights: Sight[] = [];
  const cookies: string[] = [];
  for (const [index, question] of questions.entries()) {
    const cookie = first?.cookies[index] ?? (keepsPod ? cookieOf(await askStable(door, question, canary)) : '');
    const reply = await askStable(door, withCookie(question, cookie), canary);
    cookies.push(cookie);
    sights.push(sightOf(reply, keepsPod && canary < 1));
  }
  return { sights, cookies };
};

const shortened = (value: unknown): string => {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > 160 ? `${text.slice(0, 159)}…` : text;
};

/** Of an object, only what is another. */
const apart = (before: unknown, now: unknown): string => {
  const [a, b] = [fieldsOf(before), fieldsOf(now)];
  const names = [...new Set([...Object.keys(a), ...Object.keys(b)])].filter(
    (name) => !isDeepStrictEqual(a[name], b[name]),
  );
  if (names.length === 0) return `${shortened(now)} in place of ${shortened(before)}`;
  return names.map((name) => `${name} ${shortened(b[name])} in place of ${shortened(a[name])}`).join(', ');
};

export const differences = (first: Noticed, now: Noticed): readonly string[] =>
  now.sights.flatMap((sight, index) => {
    const before = first.sights[index] ?? {};
    const changed = Object.keys(sight).filter((name) => !isDeepStrictEqual(sight[name], before[name]));
    // Where there is no answer of the shop's, the rest says nothing.
    const [told = ''] = changed;
    return changed.length === 0 ? [] : [`${told}: ${apart(before[told], sight[told])}`];
  });

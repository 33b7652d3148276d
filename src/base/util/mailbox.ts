/** An asynchronous queue with a single reader. `next` waits until a message has been pushed. */
export interface Mailbox<Message> {
  push(message: Message): void;
  next(): Promise<Message>;
}

export const createMailbox = <Message>(): Mailbox<Message> => {
  const messages: Message[] = [];
  let resolvePending: ((message: Message) => void) | null = null;
  return {
    push: (message) => {
      if (resolvePending === null) {
        messages.push(message);
        return;
      }
      const deliver = resolvePending;
      resolvePending = null;
      deliver(message);
    },
    next: () => {
      const message = messages.shift();
      if (message !== undefined) return Promise.resolve(message);
      return new Promise((resolve) => {
        resolvePending = resolve;
      });
    },
  };
};

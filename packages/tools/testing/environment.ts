type Variables = Readonly<Record<'MANDATE_URL' | 'MANDATE_AGENT_KEY', string | undefined>>;

// The first entry has the program's own values. Tests that overlap can end in any order.
const stack: Variables[] = [];

/** Sets the variables, and returns the function that restores them. */
export function setVariables(variables: Variables): () => void {
  const { MANDATE_URL, MANDATE_AGENT_KEY } = process.env;
  if (stack.length === 0) stack.push({ MANDATE_URL, MANDATE_AGENT_KEY });
  stack.push(variables);
  applyLatest();
  return () => {
    stack.splice(stack.indexOf(variables), 1);
    applyLatest();
    if (stack.length === 1) stack.pop();
  };
}

function applyLatest(): void {
  for (const [name, value] of Object.entries(stack.at(-1) ?? {})) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}

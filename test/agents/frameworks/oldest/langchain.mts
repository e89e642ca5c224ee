// Stands in for the package `langchain`, which had no `createAgent` before 1.0.
import { createReactAgent } from '@langchain/langgraph/prebuilt';

export { ToolMessage } from '@langchain/core/messages';
export { tool } from '@langchain/core/tools';

export const createAgent = ({ model, ...others }: any) => createReactAgent({ llm: model, ...others });
// It had no middleware either, and the tests of this version use none.
export const createMiddleware = () => undefined;
export const humanInTheLoopMiddleware = () => undefined;

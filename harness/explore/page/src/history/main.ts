import { mount } from "svelte";
import "../../../../history/templates/timeline.css";
import "../style.css";
import { read, type Data, type Entry } from "./data";
import History from "./History.svelte";

const json = document.getElementById("history")?.textContent ?? "";
const [head, entries] = JSON.parse(json) as [Omit<Data, "entries">, Entry[]];
const history = read({ ...head, entries });
document.title = `${history.verdict}: ${history.title}`;
mount(History, { target: document.body, props: { history } });

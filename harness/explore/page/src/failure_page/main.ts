import { mount } from "svelte";
import { readJson } from "../json";
import "../style.css";
import { read, type Data } from "./data";
import FailurePage from "./FailurePage.svelte";

const run = read(readJson<Data>(document.getElementById("failure")?.textContent ?? ""));
document.title = run.rule.replaceAll("`", "");
mount(FailurePage, { target: document.body, props: { run } });

// The story of a run: the picture of the cluster, and a sentence for each main event (report/page/story_data.py).

class Story {
  constructor(data, element, moment) {
    this.data = data;
    this.stops = moment.stops;
    this._changes = Int32Array.from(data.pictures, ([event]) => event);
    this._cluster = new ClusterPicture(element);
    moment.listen(({ moved }) => moved && this._draw(moment.event));
    this._draw(moment.event);
  }

  /** The kind and the sentence of a main event or of the opening; undefined for any other event. */
  sceneAt(event) {
    const { opening, caption, scenes } = this.data;
    const [position, kind, sentence] = scenes[upperBound(this.stops, event) - 1];
    if (event === opening && caption) return { kind: "down", sentence: caption };
    return position === event || event === opening ? { kind, sentence } : undefined;
  }

  _draw(event) {
    const { pictures, fields, pieces } = this.data;
    const [, ...numbers] = pictures[upperBound(this._changes, event) - 1];
    const look = (number) => (Array.isArray(number) ? number.map(look) : pieces[number]);
    const picture = Object.fromEntries(fields.map((field, index) => [field, look(numbers[index])]));
    this._cluster.draw(document.body.matches(".guessing") ? withoutFates(picture) : picture);
  }
}

/** In a classroom exercise, "not saved" would give away the answer before the run does. */
function withoutFates(picture) {
  const hide = (copy) => (copy?.mark === "edit" ? { ...copy, label: "edited" } : copy);
  return { ...picture, nodes: picture.nodes.map((node) => ({ ...node, registry: hide(node.registry) })) };
}

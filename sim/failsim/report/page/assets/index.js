// The index is plain HTML, readable where scripts are blocked. This only adds the picture of the cluster.

const picture = JSON.parse(document.getElementById("data").textContent);
if (picture) {
  const figure = document.getElementById("picture");
  figure.hidden = false;
  new ClusterPicture(figure.lastElementChild).draw(picture);
}

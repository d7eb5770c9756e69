//! How grades are printed, also if a student chose the name of the folder and a part of the feedback.
use serde_json::{Value, json};
use synod_teaching::{Format, Grade, Scored};

fn class() -> [Grade; 2] {
    let part = |name: &str, of, judged, feedback: Option<&str>| Scored {
        name: name.into(),
        points: if feedback.is_none() { of } else { 0 },
        of,
        judged,
        by_secret: false,
        story: feedback.map(|text| text.to_owned().into()),
    };
    let half = Grade {
        submission: "a".into(),
        lab: "ping".into(),
        points: Some(10),
        of: 30,
        has_secret: false,
        problem: None,
        notes: vec!["tests/lab.rs differs".into()],
        parts: vec![part("first", 10, true, None), part("second", 20, true, Some("1 < 2 & \"so\"\nrow"))],
    };
    let broken = Grade {
        submission: "=1+1,\"b\"".into(),
        points: Some(0),
        problem: Some("it does not compile:\nerror".into()),
        notes: Vec::new(),
        parts: vec![
            part("first", 10, false, Some("not judged")),
            part("second", 20, false, Some("not judged")),
        ],
        ..half.clone()
    };
    [half, broken]
}

#[test]
fn text_has_all_feedback_and_a_table_of_the_class() {
    let text = Format::Text.write(&class());
    let squeezed: Vec<String> =
        text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    for line in [
        "a: 10 of 30 points in ping",
        "note: tests/lab.rs differs",
        "✗ second 0 of 20",
        "row",
        "a 10 0 10 second",
        "=1+1,\"b\" 0 0 0 it does not compile: error",
        "1 first holds for 1 of 2",
    ] {
        assert!(squeezed.iter().any(|it| it == line), "{line}\n{text}");
    }
}

#[test]
fn csv_quotes_its_cells_and_has_no_formula() {
    assert_eq!(
        Format::Csv.write(&class()),
        r#"submission,lab,points,of,first,second,first_loss,notes
a,ping,10,30,10,0,second,tests/lab.rs differs
"'=1+1,""b""",ping,0,30,0,0,it does not compile: error,
"#
    );
}

#[test]
fn junit_escapes_feedback_and_fails_what_was_not_judged() {
    let xml = Format::Junit.write(&class());
    assert!(xml.contains("<testcase classname=\"ping\" name=\"first\"></testcase>"), "{xml}");
    assert!(xml.contains("<failure message=\"1 &lt; 2 &amp; &quot;so&quot;\">"), "{xml}");
    assert!(
        xml.contains("<testsuite name=\"=1+1,&quot;b&quot;\" tests=\"2\" failures=\"2\" errors=\"0\">"),
        "{xml}"
    );
}

#[test]
fn json_and_gradescope_have_points_and_feedback() {
    let read =
        |format: Format, grades: &[Grade]| serde_json::from_str::<Value>(&format.write(grades)).unwrap();
    let feedback = json!({ "text": "1 < 2 & \"so\"\nrow", "steps": 2 });
    let second = json!({ "name": "second", "points": 0, "of": 20, "judged": true, "by_secret": false, "story": feedback });
    assert_eq!(read(Format::Json, &class())[0]["parts"][1], second);
    let results = read(Format::Gradescope, &class()[..1]);
    let test = &results["tests"][1];
    assert_eq!(
        json!([results["score"], test["score"], test["max_score"], test["status"], test["output"]]),
        json!([10, 0, 20, "failed", feedback["text"]])
    );
}

#[test]
fn a_submission_that_is_not_graded_has_no_number() {
    let [_, broken] = class();
    let unclear =
        [Grade { submission: "c".into(), points: None, problem: Some("two files".into()), ..broken }];
    assert!(Format::Csv.write(&unclear).ends_with("\nc,ping,,30,,,two files,\n"));
    assert!(Format::Text.write(&unclear).starts_with("c: not graded in ping\n  two files\n"));
    assert!(Format::Gradescope.write(&unclear).contains("Nothing was graded, so upload again: two files"));
}

#[test]
fn what_gradescope_shows_at_once_is_the_same_with_every_secret() {
    let [mut unlucky, _] = class();
    unlucky.has_secret = true;
    unlucky.parts[1].by_secret = true;
    let mut lucky = Grade { points: Some(30), ..unlucky.clone() };
    lucky.parts[1] = Scored { points: 20, by_secret: false, story: None, ..lucky.parts[1].clone() };
    unlucky.notes.push("with the secret seeds: a note".into());

    let [lucky, unlucky] = [lucky, unlucky].map(|grade| {
        let mut results: Value = serde_json::from_str(&Format::Gradescope.write(&[grade])).unwrap();
        let hidden = results["tests"].as_array_mut().unwrap().pop().unwrap();
        assert_eq!(hidden["visibility"], "after_published");
        (json!([results["score"].take(), hidden["score"]]), results)
    });
    assert_eq!(lucky.1, unlucky.1);
    assert_eq!((lucky.0, unlucky.0), (json!([30, 0]), json!([10, -20])));
}

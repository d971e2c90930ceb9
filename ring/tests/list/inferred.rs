//! Tables whose titles do not say which column has the addresses.

use super::{assert_refused, read};
use proofmark_ring::list::parse;

#[test]
fn the_columns_are_recognised_by_their_values() {
    for (text, ignored) in [
        ("Server name,Internal address,Weight,Zone\nc1,10.0.0.1:11211,2,x\nc2,10.0.0.2:11211,1,y", vec![1]),
        ("Zone;Weight;Internal address;Port\nx;2;10.0.0.1;11211\n;;;\ny;1;10.0.0.2;11211", vec![]),
        ("Rack\tInternal address\tTCP port\tWeight\nx\t10.0.0.1\t11211\t2\ny\t10.0.0.2\t11211\t1", vec![]),
        ("Adresse,Dienst,RAM,Weight,Zone\n10.0.0.1,11211,4096,2,x\n10.0.0.2,11211,8192,1,y", vec![1]),
        ("Zone,Endpoint,Weight\nx,redis://me:pw@10.0.0.1:11211,2\ny,redis://10.0.0.2:11211,1", vec![]),
        ("Name,Endpoint,Weight,Zone\nCache one,10.0.0.1:11211,2,x\nCache two,10.0.0.2:11211,1,y", vec![1]),
        ("FQDN,Endpoint,Weight,Zone\na.net,10.0.0.1:11211,2,x\nb.net,10.0.0.2:11211,1,y", vec![1]),
        (
            "Caches,,,\nOwner,Ops,,\n,Zone,Endpoint,Weight\n,z,tbd,1\n,x,10.0.0.1:11211,2\n,Zone,Endpoint,Weight\n\
             ,y,10.0.0.2:11211,1\nTotal,,,3",
            vec![1, 2, 4, 6, 8],
        ),
    ] {
        assert_eq!(read(text), ("10.0.0.1:11211 2 x, 10.0.0.2:11211 1 y".into(), ignored), "{text}");
    }
    assert_eq!(read("Owner,FQDN,Version\nj.doe,a.net,v1.6\nm.roe,b.net,v1.6").0, "a.net 1, b.net 1");
    assert_eq!(read("Label,Internal address\na,2001:db8::1\nb,2001:db8::2").0, "[2001:db8::1] 1, [2001:db8::2] 1");
    assert_eq!(read("Internal address,Role\n10.0.0.1,server\n10.0.0.2,node").0, "10.0.0.1 1, 10.0.0.2 1");
}

#[test]
fn a_list_that_can_be_read_by_position_is_read_so_unless_a_title_contradicts_that() {
    assert_eq!(read("Endpoint,Share,Site\na:1,2,x\nb:1,3,y"), ("a:1 2 x, b:1 3 y".into(), vec![1]));
    assert_eq!(read("Endpoint,Weight,Site\na:1,2,x").0, "a:1 2 x");
    assert_eq!(read("Endpoint,Rack\na:1,2\nb:1,3").0, "a:1 1 2, b:1 1 3");
    assert_eq!(read("Endpoint,Weight,Port\n10.0.0.1,2,80").0, "10.0.0.1:80 2");
    assert_eq!(read("Name,Internal address\na,10.0.0.1"), ("a 1".into(), vec![1]));
    assert_refused("Endpoint,Share\na:1,2\nb:1,1.5", 3, "the weight \"1.5\"");
    assert_refused("Endpoint,Share,Zone\na:1,2,x\nb:1,1.5,y", 3, "the weight \"1.5\"");
}

#[test]
fn a_plain_list_with_a_title_keeps_its_weights_and_its_drained_servers() {
    for title in ["Endpoint,Share", "Caches, production"] {
        for line in ["b:1,0", "b:1,down", "http://grafana:3000"] {
            assert_eq!(read(&format!("{title}\na:1,2\n{line}\nc:1,3")).0, "a:1 2, c:1 3", "{title} {line}");
        }
    }
    assert_eq!(read("Endpoint,Share,Zone\na:1,2,x\nb:1,0,y\nc:1,3,z").0, "a:1 2 x, c:1 3 z");
    assert_eq!(read("Endpoint,Weight\na:1,2\ncache-b,weight=3\nc:1,4").0, "a:1 2, cache-b 3, c:1 4");
}

#[test]
fn unclear_columns_are_refused_with_the_remedy() {
    let two = "Caches\nLabel,Internal address,Public address\na,10.0.0.1,192.0.2.1";
    assert_refused(two, 2, r#""Internal address" and "Public address" may both have the address"#);
    assert_refused("Label,Private IP,Admin port,Client port\na,10.0.0.1,1,2", 1, "the right one to `port`");
    assert_refused("Machine,Memory\nalpha,64\nbeta,32", 1, "the column with the servers to `address`");
    assert_refused("Label,Endpoint,Weight\na,10.0.0.1:1,heavy", 2, "the weight \"heavy\"");
    for text in ["a,10.0.0.1:1,2", "Label   Internal address\na       10.0.0.1"] {
        let list = parse(text).unwrap();
        assert!(list.ignored.last().unwrap().reason.contains("not the first field"), "{list:?}");
    }
}

#[test]
fn a_number_sign_in_a_cell_is_text_if_the_list_has_no_servers_as_written() {
    for text in [
        "Where,Label,Weight\n10.0.0.1:6379,Cache #1,5\n10.0.0.2:6379,Cache #2,1\n",
        "Label,Where,Weight\nCache #1,10.0.0.1:6379,5\nCache #2,10.0.0.2:6379,1\n",
        "Label;Where;Weight\nCache #1;10.0.0.1:6379;5\n#c;10.0.0.3:6379;1\nb;10.0.0.2:6379;1 # small\n",
        "#,name,address,weight\n1,a,10.0.0.1:6379,5\n2,b,10.0.0.2:6379,1\n",
    ] {
        assert_eq!(read(text).0, "10.0.0.1:6379 5, 10.0.0.2:6379 1", "{text}");
    }
    assert_eq!(read("#,name,address\n1,a,10.0.0.1:6379\n").0, "10.0.0.1:6379 1");
}

#[test]
fn a_row_that_stays_cut_off_is_reported() {
    for text in [
        "address,label,weight\na:1,Cache #1,5\n",
        "Where,Label,Weight\na:1,Cache # 1,5\n",
        "Where,Label,Weight\na:1,c #1 # x,5\n",
    ] {
        assert_eq!(read(text).0, "a:1 1", "{text}");
        let warning = parse(text).unwrap().ignored.pop().unwrap();
        assert!(warning.line == 2 && warning.reason.contains("`#`") && warning.reason.contains("quote the cell"));
    }
    assert_refused("Label,Weight,Where\na,1,b\nb,2 # 1,10.0.0.1:6379\n", 1, "quote the cell");
    assert_eq!(read("address,weight\na:1,5 # large, new\n"), ("a:1 5".into(), vec![]));
}

#[test]
fn a_quoted_cell_may_have_line_breaks() {
    for (text, ignored) in [
        ("address,notes,port\n10.0.0.1,\"new\nbox\",80\n10.0.0.2,ok,80\ntotal\n", vec![1, 5]),
        ("Notes,Where\n\"replaces\n\nold,10.9.9.9:80\n# \"\"old\"\"\",10.0.0.1:80\nok,10.0.0.2:80\n", vec![1]),
        ("\"Internal\r\naddress\";\"TCP\r\nport\"\r\n10.0.0.1;80\r\n10.0.0.2;80\r\n", vec![]),
    ] {
        assert_eq!(read(text), ("10.0.0.1:80 1, 10.0.0.2:80 1".into(), ignored), "{text}");
    }
    assert_eq!(read("address,size\na:1,19\"\nb:1,21\"\n").0, "a:1 1, b:1 1");
    assert_eq!(read("address,notes\na:1,\"\nb:1,\"\n").0, "a:1 1, b:1 1");
    assert_eq!(read("a:1,2 # x,\"y\nb:1,3 # z\"\n").0, "a:1 2, b:1 3");
}

#[test]
fn the_separator_line_of_excel_is_skipped() {
    let text = "sep=;\nGerät;Netzadresse;Notiz\na;10.0.0.1:6379;x\nb;10.0.0.2:6379;y\n";
    assert_eq!(read(text), ("10.0.0.1:6379 1, 10.0.0.2:6379 1".into(), vec![2, 2]));
}

#[test]
fn the_cells_of_a_secret_column_are_masked() {
    let list = parse("Label,Where,Password\na,10.0.0.1:6379,hunter2\nb,,hunter3\n").unwrap();
    assert_eq!(list.ignored.last().unwrap().text, "b,,***");
    for text in [
        "address\tlabel\tAPI key\na:1\ta\thunter2\n\t\thunter3\n",
        "address,password,weight\na:1,hunter #2,5\n,hunter,hunter,1\n",
        "Where,Password\na:1,123\nb:1,hunter3\n",
    ] {
        let shown = format!("{:?}", parse(text));
        assert!(!shown.contains("hunter"), "{shown}");
    }
}

#[test]
fn two_columns_of_dotted_names_are_refused_with_their_titles() {
    let text = "Contact,Machine,Notes\nana.lee,c1.example.com,x\nbo.lee,c2.example.com,y\n";
    assert_refused(text, 1, r#""Contact" and "Machine" may both have the address"#);
}
